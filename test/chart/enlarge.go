package main

import "context"

// allowExpansion creates the storage class of the claims. The API server refuses to enlarge a claim without it.
func (s *scenario) allowExpansion(ctx context.Context) error {
	return s.kube.post(ctx, "/apis/storage.k8s.io/v1/storageclasses", object{
		"metadata": object{"name": "fast"}, "provisioner": "test.domicile.example", "allowVolumeExpansion": true,
		"volumeBindingMode": "WaitForFirstConsumer",
	})
}

// checkEnlarged checks the size of existing and future claims, and that the new StatefulSet owns the pods.
func (s *scenario) checkEnlarged(ctx context.Context) error {
	return s.runScript(ctx, `
		test "$(kubectl get pvc/data-us-{0,1,2} -o jsonpath='{..spec.resources.requests.storage}')" = "40Gi 40Gi 40Gi"
		test "$(kubectl get statefulset us -o jsonpath='{..volumeClaimTemplates..requests.storage}')" = 40Gi
		test "$(kubectl get pod us-0 -o jsonpath='{..ownerReferences..uid}')" = "$(kubectl get statefulset us -o jsonpath='{.metadata.uid}')"`)
}
