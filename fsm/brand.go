package fsm

import (
	"crypto/sha256"
	"fmt"

	"domicile/fsm/command"
	"domicile/fsm/directory"
	"domicile/fsm/state"
)

func putBrand(tx *txn, o *state.Organization, p *command.PutBrand) (command.Result, *directory.Error) {
	if refusal := asRefusal(p.Validate()); refusal != nil {
		return command.Result{}, refusal
	}
	old := o.Brand()
	if refusal := tx.checkUpsertVersion(p.ExpectVersion, old.Version); refusal != nil {
		return command.Result{}, refusal
	}
	event := "brand.changed"
	switch p.BrandFields {
	case old.BrandFields:
		return command.Result{Version: old.Version, Modified: old.Modified}, nil
	case directory.BrandFields{}:
		event = "brand.deleted"
		state.Brands.Delete(o, old)
	default:
		state.Brands.Put(o, &directory.Brand{BrandFields: p.BrandFields, Modified: tx.now, Version: tx.seq})
	}
	tx.audit(event, o.Record().Slug, "", auditDiff(tx, &old.BrandFields, &p.BrandFields, brandAuditValues)...)
	return tx.resultForChange(tx.now), nil
}

// brandAuditValues returns the audit values of a brand. The logo is represented by a prefix of its hash, which is enough to
// identify the file.
func brandAuditValues(b *directory.BrandFields) []auditValue {
	logo := ""
	if b.Logo != "" {
		logo = fmt.Sprintf("sha256:%.6x", sha256.Sum256([]byte(b.Logo)))
	}
	return []auditValue{
		stringValue("name", b.Name), stringValue("color", b.Color), stringValue("support_url", b.Support),
		stringValue("logo", logo),
	}
}
