# What the rules are for, and what they are not for: promtool test rules deploy/prometheus/rules_test.yaml
rule_files: [rules.yaml]
evaluation_interval: 30s
tests:
  - name: the leader cannot be scraped
    interval: 30s
    input_series:
      - {series: 'up{job="domicile", region="us", instance="us-1"}', values: "0x40"}
      - {series: 'up{job="domicile", region="us", instance="us-2"}', values: "1x40"}
      - {series: 'up{job="domicile", region="us", instance="us-3"}', values: "1x40"}
      - {series: 'domicile_cluster_is_leader{job="domicile", region="us", instance="us-2"}', values: "0x40"}
      - {series: 'domicile_cluster_is_leader{job="domicile", region="us", instance="us-3"}', values: "0x40"}
      - {series: 'domicile_cluster_has_leader{job="domicile", region="us", instance="us-2"}', values: "1x40"}
      - {series: 'domicile_cluster_has_leader{job="domicile", region="us", instance="us-3"}', values: "1x40"}
      - {series: 'domicile_cluster_ready{job="domicile", region="us", instance="us-2"}', values: "1x40"}
      - {series: 'domicile_cluster_ready{job="domicile", region="us", instance="us-3"}', values: "1x40"}
    alert_rule_test:
      - {eval_time: 10m, alertname: DomicileNoLeader}
      - {eval_time: 10m, alertname: DomicileMajorityNotReady}
      - {eval_time: 10m, alertname: DomicileNothingScraped}
      - eval_time: 10m
        alertname: DomicileNodeDown
        exp_alerts:
          - exp_labels: {severity: ticket, job: domicile, region: us, instance: us-1}
            exp_annotations: {summary: "us-1 is down; the next loss of three stops the writes of the region."}

  - name: two of three nodes are dead
    interval: 30s
    input_series:
      - {series: 'up{job="domicile", region="us", instance="us-1"}', values: "0x40"}
      - {series: 'up{job="domicile", region="us", instance="us-2"}', values: "0x40"}
      - {series: 'up{job="domicile", region="us", instance="us-3"}', values: "1x40"}
      - {series: 'domicile_cluster_has_leader{job="domicile", region="us", instance="us-3"}', values: "0x40"}
      - {series: 'domicile_cluster_ready{job="domicile", region="us", instance="us-3"}', values: "0x40"}
    alert_rule_test:
      - eval_time: 10m
        alertname: DomicileNoLeader
        exp_alerts:
          - exp_labels: {severity: page, region: us}
            exp_annotations: {summary: "Region us has no leader, so it takes no writes."}
      - eval_time: 10m
        alertname: DomicileMajorityNotReady
        exp_alerts:
          - exp_labels: {severity: page, region: us}
            exp_annotations: {summary: "Most nodes of region us serve nobody."}

  - name: nothing can be scraped
    interval: 30s
    input_series:
      - {series: 'up{job="domicile", region="us", instance="us-1"}', values: "0x40"}
    alert_rule_test:
      - {eval_time: 10m, alertname: DomicileNoLeader}
      - eval_time: 10m
        alertname: DomicileNothingScraped
        exp_alerts:
          - exp_labels: {severity: page, region: us}
            exp_annotations: {summary: "No node of region us can be scraped, so nobody knows how it is."}

  - name: a small disk with room, and one without; memory
    interval: 30s
    input_series:
      - {series: 'domicile_storage_disk_free_bytes{region="us", instance="room"}', values: "1073741824x40"} # of 2 GiB
      - {series: 'domicile_storage_disk_limit_bytes{region="us", instance="room"}', values: "214748364x40"}
      - {series: 'domicile_storage_disk_free_bytes{region="us", instance="full"}', values: "268435456x40"}
      - {series: 'domicile_storage_disk_limit_bytes{region="us", instance="full"}', values: "214748364x40"}
      - {series: 'process_resident_memory_bytes{job="domicile", region="us", instance="room"}', values: "536870912x40"}
      - {series: 'domicile_memory_limit_bytes{job="domicile", region="us", instance="room"}', values: "1073741824x40"}
      - {series: 'process_resident_memory_bytes{job="domicile", region="us", instance="full"}', values: "1006632960x40"}
      - {series: 'domicile_memory_limit_bytes{job="domicile", region="us", instance="full"}', values: "1073741824x40"}
      - {series: 'process_resident_memory_bytes{job="domicile", region="us", instance="unknown"}', values: "1006632960x40"}
      - {series: 'domicile_memory_limit_bytes{job="domicile", region="us", instance="unknown"}', values: "0x40"}
    alert_rule_test:
      - eval_time: 10m
        alertname: DomicileDiskNearlyFull
        exp_alerts:
          - exp_labels: {severity: page, region: us, instance: full}
            exp_annotations: {summary: "full has 256MiB of disk left; writes stop at half of that or later."}
      - eval_time: 15m
        alertname: DomicileMemoryNearlyFull
        exp_alerts:
          - exp_labels: {severity: ticket, job: domicile, region: us, instance: full}
            exp_annotations: {summary: "full uses 960MiB of memory, over 80 % of what it may; beyond it the system ends the node."}

  - name: a move that was interrupted
    interval: 30s
    input_series:
      - {series: 'domicile_cluster_frozen_organizations{region="us", instance="us-1"}', values: "1x20"}
    alert_rule_test:
      - {eval_time: 2m, alertname: DomicileOrganizationFrozen}
      - eval_time: 6m
        alertname: DomicileOrganizationFrozen
        exp_alerts:
          - exp_labels: {severity: page, region: us}
            exp_annotations: {summary: "An organization in region us takes no writes or sign-ins, because its move was not finished."}

  - name: a restored region that nobody has called the real one
    interval: 30s
    input_series:
      - {series: 'domicile_cluster_quiet{region="us", instance="us-1"}', values: "1x60"}
    alert_rule_test:
      - {eval_time: 10m, alertname: DomicileQuiet}
      - eval_time: 20m
        alertname: DomicileQuiet
        exp_alerts:
          - exp_labels: {severity: ticket, region: us}
            exp_annotations: {summary: "Region us was restored and sends no mails, webhooks and logouts. If it is the real one, run domicile quiet end."}
