# Several clusters in one region. Cluster a is healthy, and must neither hide the problems of b nor raise an alert.
rule_files: [rules.yaml]
evaluation_interval: 1m
tests:
  - name: a cluster loses its majority, with only the label region
    interval: 1m
    input_series:
      - {series: 'up{job="domicile", region="us", instance="a-1"}', values: "1x15"}
      - {series: 'domicile_cluster_info{region="us", instance="a-1", cluster_id="a"}', values: "1x15"}
      - {series: 'domicile_cluster_has_leader{region="us", instance="a-1"}', values: "1x15"}
      - {series: 'domicile_cluster_ready{region="us", instance="a-1"}', values: "1x15"}
      - {series: 'domicile_cluster_seq{region="us", instance="a-1"}', values: "900000x15"}
      - {series: 'domicile_cluster_voters{region="us", instance="a-1"}', values: "2x15"}
      - {series: 'up{job="domicile", region="us", instance="a-2"}', values: "1x15"}
      - {series: 'domicile_cluster_info{region="us", instance="a-2", cluster_id="a"}', values: "1x15"}
      - {series: 'domicile_cluster_ready{region="us", instance="a-2"}', values: "1x15"}
      - {series: 'up{job="domicile", region="us", instance="b-1"}', values: "1x15"}
      - {series: 'domicile_cluster_info{region="us", instance="b-1", cluster_id="b"}', values: "1x15"}
      - {series: 'domicile_cluster_has_leader{region="us", instance="b-1"}', values: "1 1 0x13"}
      - {series: 'domicile_cluster_ready{region="us", instance="b-1"}', values: "1 1 0x13"}
      - {series: 'domicile_cluster_seq{region="us", instance="b-1"}', values: "5x15"}
      - {series: 'domicile_cluster_voters{region="us", instance="b-1"}', values: "2x15"}
      - {series: 'up{job="domicile", region="us", instance="b-2"}', values: "1 1 0x13"}
      - {series: 'domicile_cluster_info{region="us", instance="b-2", cluster_id="b"}', values: "1 1 stale"}
    alert_rule_test:
      - {eval_time: 3m, alertname: DomicileNoLeader, exp_alerts: [{exp_labels: {severity: page, region: us, domicile_cluster: b},
          exp_annotations: {summary: "Region us (cluster b) has no leader, so it cannot accept writes.",
            runbook_url: "http://localhost:7090/reference/alerts.md#domicilenoleader"}}]}
      - {eval_time: 3m, alertname: DomicileMajorityNotReady, exp_alerts: [{exp_labels: {severity: page, region: us, domicile_cluster: b},
          exp_annotations: {summary: "Most nodes of region us (cluster b) are not ready to serve requests.",
            runbook_url: "http://localhost:7090/reference/alerts.md#domicilemajoritynotready"}}]}
      - {eval_time: 15m, alertname: DomicileNodeLags}
      - {eval_time: 15m, alertname: DomicileVoterMissing}
      - {eval_time: 15m, alertname: DomicileNothingScraped}

  - name: pods of the same name in other namespaces and Kubernetes clusters
    interval: 1m
    input_series:
      - {series: 'up{job="domicile", region="us", instance="us-0", cluster="k8s", namespace="a"}', values: "1x3"}
      - {series: 'domicile_cluster_info{region="us", instance="us-0", cluster_id="a", cluster="k8s", namespace="a"}', values: "1x3"}
      - {series: 'domicile_cluster_has_leader{region="us", instance="us-0", cluster="k8s", namespace="a"}', values: "1x3"}
      - {series: 'up{job="domicile", region="us", instance="us-0", cluster="k8s", namespace="b"}', values: "1x3"}
      - {series: 'domicile_cluster_info{region="us", instance="us-0", cluster_id="b", cluster="k8s", namespace="b"}', values: "1x3"}
      - {series: 'domicile_cluster_has_leader{region="us", instance="us-0", cluster="k8s", namespace="b"}', values: "0x3"}
      - {series: 'up{job="domicile", region="us", instance="us-0", cluster="other", namespace="b"}', values: "1x3"}
      - {series: 'domicile_cluster_info{region="us", instance="us-0", cluster_id="c", cluster="other", namespace="b"}', values: "1x3"}
      - {series: 'domicile_cluster_has_leader{region="us", instance="us-0", cluster="other", namespace="b"}', values: "1x3"}
    alert_rule_test:
      - {eval_time: 2m, alertname: DomicileNoLeader, exp_alerts: [{exp_labels: {severity: page, region: us, domicile_cluster: b},
          exp_annotations: {summary: "Region us (cluster b) has no leader, so it cannot accept writes.",
            runbook_url: "http://localhost:7090/reference/alerts.md#domicilenoleader"}}]}

  - name: a cluster can no longer be scraped
    interval: 1m
    input_series:
      - {series: 'up{job="domicile", region="us", instance="a-1"}', values: "1x20"}
      - {series: 'domicile_cluster_info{region="us", instance="a-1", cluster_id="a"}', values: "1x20"}
      - {series: 'up{job="domicile", region="us", instance="b-1"}', values: "1 1 0x18"}
      - {series: 'domicile_cluster_info{region="us", instance="b-1", cluster_id="b"}', values: "1 1 stale"}
    alert_rule_test:
      - {eval_time: 6m, alertname: DomicileNothingScraped}
      - {eval_time: 20m, alertname: DomicileNothingScraped, exp_alerts: [{exp_labels: {severity: page, region: us, domicile_cluster: b},
          exp_annotations: {summary: "No node of region us (cluster b) can be scraped, so its health is unknown.",
            runbook_url: "http://localhost:7090/reference/alerts.md#domicilenothingscraped"}}]}

  - name: the targets of a cluster are gone
    interval: 1m
    input_series:
      - {series: 'up{job="domicile", region="us", instance="a-1"}', values: "1x20"}
      - {series: 'domicile_cluster_info{region="us", instance="a-1", cluster_id="a"}', values: "1x20"}
      - {series: 'up{job="domicile", region="us", instance="a-2"}', values: "1 1 stale"}
      - {series: 'domicile_cluster_info{region="us", instance="a-2", cluster_id="a"}', values: "1 1 stale"}
      - {series: 'up{job="domicile", region="us", instance="b-1"}', values: "1 1 stale"}
      - {series: 'domicile_cluster_info{region="us", instance="b-1", cluster_id="b"}', values: "1 1 stale"}
    alert_rule_test:
      - {eval_time: 6m, alertname: DomicileNothingScraped}
      - {eval_time: 20m, alertname: DomicileNothingScraped, exp_alerts: [{exp_labels: {severity: page, region: us, domicile_cluster: b},
          exp_annotations: {summary: "No node of region us (cluster b) can be scraped, so its health is unknown.",
            runbook_url: "http://localhost:7090/reference/alerts.md#domicilenothingscraped"}}]}

  - name: three targets whose nodes have not started raise tickets, and no page
    interval: 1m
    input_series:
      - {series: 'up{job="domicile", region="us", instance="a-1"}', values: "1x12"}
      - {series: 'domicile_cluster_info{region="us", instance="a-1", cluster_id="a"}', values: "1x12"}
      - {series: 'domicile_cluster_voters{region="us", instance="a-1"}', values: "1x12"}
      - {series: 'domicile_cluster_nonvoters{region="us", instance="a-1"}', values: "0x12"}
      - {series: 'up{job="domicile", region="us", instance="b-1"}', values: "0x12"}
      - {series: 'up{job="domicile", region="us", instance="b-2"}', values: "0x12"}
      - {series: 'up{job="domicile", region="us", instance="b-3"}', values: "0x12"}
    alert_rule_test:
      - {eval_time: 12m, alertname: DomicileNothingScraped}
      - {eval_time: 12m, alertname: DomicileVoterMissing}
    promql_expr_test:
      - eval_time: 12m
        expr: count by (alertname, severity) (ALERTS{alertstate="firing"})
        exp_samples: [{labels: '{alertname="DomicileNodeDown", severity="ticket"}', value: 3}]

  - name: a cluster that shrinks and then gets a name, or another name, has not vanished
    interval: 1m
    input_series:
      - {series: 'up{job="domicile", region="us", instance="a-1"}', values: "1x7 stale"}
      - {series: 'domicile_cluster_info{region="us", instance="a-1", cluster_id="a"}', values: "1x7 stale"}
      - {series: 'up{job="domicile", region="us", instance="a-1", domicile_cluster="first"}', values: "_x8 1x12"}
      - {series: 'domicile_cluster_info{region="us", instance="a-1", cluster_id="a", domicile_cluster="first"}', values: "_x8 1x12"}
      - {series: 'up{job="domicile", region="us", instance="a-2"}', values: "1 1 stale"}
      - {series: 'domicile_cluster_info{region="us", instance="a-2", cluster_id="a"}', values: "1 1 stale"}
      - {series: 'up{job="domicile", region="us", instance="b-1", domicile_cluster="old"}', values: "1x7 stale"}
      - {series: 'domicile_cluster_info{region="us", instance="b-1", cluster_id="b", domicile_cluster="old"}', values: "1x7 stale"}
      - {series: 'up{job="domicile", region="us", instance="b-1", domicile_cluster="new"}', values: "_x8 1x12"}
      - {series: 'domicile_cluster_info{region="us", instance="b-1", cluster_id="b", domicile_cluster="new"}', values: "_x8 1x12"}
      - {series: 'up{job="domicile", region="us", instance="b-2", domicile_cluster="old"}', values: "1 1 stale"}
      - {series: 'domicile_cluster_info{region="us", instance="b-2", cluster_id="b", domicile_cluster="old"}', values: "1 1 stale"}
    alert_rule_test:
      - {eval_time: 20m, alertname: DomicileNothingScraped}

  - name: a cluster vanishes while a restored copy reports the same ID
    interval: 1m
    input_series:
      - {series: 'up{job="domicile", region="us", instance="us-0", namespace="real"}', values: "1 1 stale"}
      - {series: 'domicile_cluster_info{region="us", instance="us-0", namespace="real", cluster_id="a"}', values: "1 1 stale"}
      - {series: 'up{job="domicile", region="us", instance="us-0", namespace="drill", domicile_cluster="drill"}', values: "1x12"}
      - {series: 'domicile_cluster_info{region="us", instance="us-0", namespace="drill", cluster_id="a", domicile_cluster="drill"}', values: "1x12"}
    alert_rule_test:
      - {eval_time: 12m, alertname: DomicileNothingScraped, exp_alerts: [{exp_labels: {severity: page, region: us, domicile_cluster: a},
          exp_annotations: {summary: "No node of region us (cluster a) can be scraped, so its health is unknown.",
            runbook_url: "http://localhost:7090/reference/alerts.md#domicilenothingscraped"}}]}

  - name: a cluster of one node was never scraped, and the scrape job names it
    interval: 1m
    input_series:
      - {series: 'up{job="domicile", region="us", instance="a-1", domicile_cluster="first"}', values: "1x6"}
      - {series: 'domicile_cluster_info{region="us", instance="a-1", cluster_id="a", domicile_cluster="first"}', values: "1x6"}
      - {series: 'up{job="domicile", region="us", instance="b-1", domicile_cluster="second"}', values: "0x6"}
    alert_rule_test:
      - {eval_time: 6m, alertname: DomicileNothingScraped, exp_alerts: [{exp_labels: {severity: page, region: us, domicile_cluster: second},
          exp_annotations: {summary: "No node of region us (cluster second) can be scraped, so its health is unknown.",
            runbook_url: "http://localhost:7090/reference/alerts.md#domicilenothingscraped"}}]}

  - name: a new node that has not started does not count as a cluster
    interval: 1m
    input_series:
      - {series: 'up{job="domicile", region="us", instance="a-1"}', values: "1x12"}
      - {series: 'domicile_cluster_info{region="us", instance="a-1", cluster_id="a"}', values: "1x12"}
      - {series: 'domicile_cluster_voters{region="us", instance="a-1"}', values: "1x12"}
      - {series: 'domicile_cluster_nonvoters{region="us", instance="a-1"}', values: "0x12"}
      - {series: 'up{job="domicile", region="us", instance="a-2"}', values: "0x12"}
    alert_rule_test:
      - {eval_time: 12m, alertname: DomicileNothingScraped}
      - {eval_time: 12m, alertname: DomicileVoterMissing, exp_alerts: [{exp_labels: {severity: ticket, region: us, domicile_cluster: a},
          exp_annotations: {summary: "Region us has 1 voters, fewer than the number of scraped nodes.",
            runbook_url: "http://localhost:7090/reference/alerts.md#domicilevotermissing"}}]}

  - name: a machine changes its cluster, and then stops
    interval: 1m
    input_series:
      - {series: 'up{job="domicile", region="us", instance="a-1"}', values: "1x12"}
      - {series: 'domicile_cluster_info{region="us", instance="a-1", cluster_id="a"}', values: "1x12"}
      - {series: 'up{job="domicile", region="us", instance="x"}', values: "1x3 0x8"}
      - {series: 'domicile_cluster_info{region="us", instance="x", cluster_id="a"}', values: "1 1 stale"}
      - {series: 'domicile_cluster_info{region="us", instance="x", cluster_id="b"}', values: "_ _ 1 1 stale"}
    alert_rule_test:
      - {eval_time: 12m, alertname: DomicileNothingScraped, exp_alerts: [{exp_labels: {severity: page, region: us, domicile_cluster: b},
          exp_annotations: {summary: "No node of region us (cluster b) can be scraped, so its health is unknown.",
            runbook_url: "http://localhost:7090/reference/alerts.md#domicilenothingscraped"}}]}
