# Alerting rules of one region. They expect the scrape job "domicile" with the label "region". docs/monitoring.md explains
# each alert. severity: page needs attention at once, ticket can wait until morning.
groups:
  - name: domicile-region
    rules:
      - alert: DomicileNoLeader
        # Each node says whether it knows a leader, so the leader itself need not be scraped.
        expr: max by (region) (domicile_cluster_has_leader) == 0
        for: 30s
        labels: {severity: page}
        annotations:
          summary: Region {{ $labels.region }} has no leader, so it takes no writes.
      - alert: DomicileMajorityNotReady
        expr: sum by (region) (domicile_cluster_ready) * 2 < count by (region) (domicile_cluster_ready)
        for: 1m
        labels: {severity: page}
        annotations:
          summary: Most nodes of region {{ $labels.region }} serve nobody.
      - alert: DomicileNothingScraped
        expr: max by (region) (up{job="domicile"}) == 0 or absent(up{job="domicile"})
        for: 5m
        labels: {severity: page}
        annotations:
          summary: No node{{ with $labels.region }} of region {{ . }}{{ end }} can be scraped, so nobody knows how it is.
      - alert: DomicileQuiet
        expr: max by (region) (domicile_cluster_quiet) == 1
        for: 15m
        labels: {severity: ticket}
        annotations:
          summary: Region {{ $labels.region }} was restored and sends no mails, webhooks and logouts. If it is the real one, run domicile quiet end.
      - alert: DomicileOrganizationFrozen
        expr: max by (region) (domicile_cluster_frozen_organizations) > 0
        for: 5m
        labels: {severity: page}
        annotations:
          summary: An organization in region {{ $labels.region }} takes no writes or sign-ins, because its move was not finished.
      - alert: DomicileVoterMissing
        # At most seven nodes have votes; from the eighth on they stay learners.
        expr: max by (region) (domicile_cluster_voters) < clamp_max(count by (region) (up{job="domicile"}), 7)
        for: 10m
        labels: {severity: ticket}
        annotations:
          summary: Region {{ $labels.region }} has {{ $value }} voters, fewer than nodes that are scraped.
      - alert: DomicileLearnerStuck
        expr: max by (region) (domicile_cluster_nonvoters) > 0 and max by (region) (domicile_cluster_voters) < 7
        for: 10m
        labels: {severity: ticket}
        annotations:
          summary: A node of region {{ $labels.region }} does not catch up, so it gets no vote.
      - alert: DomicileNodeLags
        expr: >-
          max by (region) (domicile_cluster_seq) - min by (region) (domicile_cluster_seq)
          > 1000 + 60 * max by (region) (deriv(domicile_cluster_seq[5m]))
        for: 5m
        labels: {severity: ticket}
        annotations:
          summary: A node of region {{ $labels.region }} is more than a minute of writes behind.
      - alert: DomicileBackupMissing
        expr: time() - max by (region) (domicile_cluster_last_backup_timestamp_seconds) > 2 * 3600
        for: 1h
        labels: {severity: ticket}
        annotations:
          summary: Region {{ $labels.region }} had no backup for three hours, or none at all.
      - alert: DomicileBackupNotProven
        expr: time() - max by (region) (domicile_backup_proven_timestamp_seconds) > 2 * 3600
        for: 1h
        labels: {severity: ticket}
        annotations:
          summary: Region {{ $labels.region }} has not proven a scheduled backup for three hours.
      - alert: DomicileSlowWrites
        expr: histogram_quantile(0.99, sum by (region, le) (rate(domicile_cluster_propose_seconds_bucket[5m]))) > 0.5
        for: 10m
        labels: {severity: ticket}
        annotations:
          summary: Writes in region {{ $labels.region }} take {{ $value | humanizeDuration }} at the 99th percentile.
      - alert: DomicileFailingRequests
        expr: >-
          sum by (region) (rate(domicile_http_requests_total{status="5xx"}[5m]))
          / sum by (region) (rate(domicile_http_requests_total[5m])) > 0.01
        for: 5m
        labels: {severity: page}
        annotations:
          summary: "{{ $value | humanizePercentage }} of the requests in region {{ $labels.region }} fail."
      - alert: DomicileSignInFault
        expr: >-
          sum by (region) (increase(domicile_signins_total{outcome="internal"}[15m])) > 0
          or sum by (region) (increase(domicile_local_signins_total{outcome="internal"}[15m])) > 0
        labels: {severity: ticket}
        annotations:
          summary: Sign-ins in region {{ $labels.region }} failed on our side; the log has their references.
      - alert: DomicileProviderMoved
        expr: sum by (region) (increase(domicile_oidc_endpoints_moved_total[1h])) > 0
        labels: {severity: ticket}
        annotations:
          summary: An identity provider of region {{ $labels.region }} says that its endpoints are on other hosts now; client secrets go there. See domicile provider list.
      - alert: DomicileClientSecretRefused
        expr: sum by (region) (increase(domicile_signins_total{outcome="client_secret_refused"}[1h])) > 0
        labels: {severity: ticket}
        annotations:
          summary: An identity provider refuses our client secret; the log of region {{ $labels.region }} names the connection.
      - alert: DomicileDutyFails
        # The second half is for jobs that run too seldom to fail three times in half an hour.
        expr: >-
          round(sum by (region, duty) (increase(domicile_duty_runs_total{outcome="failed"}[30m]))) > 2
          or (round(sum by (region, duty) (increase(domicile_duty_runs_total{outcome="failed"}[3h]))) > 1
          unless sum by (region, duty) (increase(domicile_duty_runs_total{outcome="ok"}[3h])) > 0)
        labels: {severity: ticket}
        annotations:
          summary: The leader of region {{ $labels.region }} fails at its job "{{ $labels.duty }}"; its log says why.
      - alert: DomicileLogoutsWait
        expr: max by (region) (domicile_errand_oldest_seconds{kind="logout"}) > 600
        labels: {severity: ticket}
        annotations:
          summary: An application of region {{ $labels.region }} has not taken a logout for {{ $value | humanizeDuration }}; the leader's log names it.
      - alert: DomicileMailsWait
        expr: max by (region) (domicile_errand_oldest_seconds{kind!="logout"}) > 4 * 3600
        labels: {severity: ticket}
        annotations:
          summary: A mail of region {{ $labels.region }} has been waiting for {{ $value | humanizeDuration }}; after two days it is dropped.
      - alert: DomicileWebhookRefuses
        expr: max by (region, webhook) (domicile_webhook_refused_seconds) > 900
        labels: {severity: ticket}
        annotations:
          summary: Webhook {{ $labels.webhook }} of region {{ $labels.region }} has refused its next event for {{ $value | humanizeDuration }}; domicile webhook get shows its answers.
      - alert: DomicileErrandsPileUp
        expr: max by (region, kind) (domicile_errands_waiting) > 10000
        for: 10m
        labels: {severity: ticket}
        annotations:
          summary: "{{ $value }} outbox messages ({{ $labels.kind }}) of region {{ $labels.region }} wait; from 100,000 on the oldest are dropped."
      - alert: DomicileMailsFail
        expr: sum by (region) (increase(domicile_mails_total{outcome="failed"}[1h])) > 3
        labels: {severity: ticket}
        annotations:
          summary: The mail server of region {{ $labels.region }} takes no mails; the leader's log says why.
      - alert: DomicileMailsRefused
        expr: sum by (region) (increase(domicile_mails_total{outcome="refused"}[1h])) > 0
        labels: {severity: ticket}
        annotations:
          summary: The mail server of region {{ $labels.region }} refuses an address; the leader's log names the organization.
      - alert: DomicileDomainLost
        expr: sum by (region) (increase(domicile_errands_total{kind="domain_lost",outcome=~"delivered|given_up|not_sent"}[1h])) > 0
        labels: {severity: ticket}
        annotations:
          summary: An organization of region {{ $labels.region }} lost a domain, so people in it cannot be led to their identity provider.
      - alert: DomicileClientSecretExpires
        expr: min by (region, connection) (domicile_oidc_client_secret_expires_in_seconds) < 14 * 86400
        labels: {severity: ticket}
        annotations:
          summary: The client secret of connection {{ $labels.connection }} in region {{ $labels.region }} expires in {{ $value | humanizeDuration }}.
      - alert: DomicilePreviousSecretUsed
        expr: sum by (region) (increase(domicile_oidc_previous_secret_total[1h])) > 0
        labels: {severity: ticket}
        annotations:
          summary: An identity provider takes the previous client secret only; the log of region {{ $labels.region }} names the connection.

  - name: domicile-node
    rules:
      - alert: DomicileNodeDown
        expr: up{job="domicile"} == 0
        for: 1m
        labels: {severity: ticket}
        annotations:
          summary: "{{ $labels.instance }} is down; the next loss of three stops the writes of the region."
      - alert: DomicileNodeNotReady
        expr: domicile_cluster_ready == 0
        for: 1m
        labels: {severity: ticket}
        annotations:
          summary: "{{ $labels.instance }} serves nobody; its /readyz says why."
      - alert: DomicileLeaderUnstable
        # increase extrapolates: without round, the three changes of a rolling restart count as a little more than three.
        expr: round(increase(domicile_cluster_leader_changes_total[10m])) > 3
        labels: {severity: ticket}
        annotations:
          summary: "{{ $labels.instance }} saw {{ $value }} leaders in ten minutes: network, disk, or starved of CPU."
      - alert: DomicileDiskNearlyFull
        expr: domicile_storage_disk_free_bytes < 2 * domicile_storage_disk_limit_bytes
        for: 5m
        labels: {severity: page}
        annotations:
          summary: "{{ $labels.instance }} has {{ $value | humanize1024 }}B of disk left; writes stop at half of that or later."
      - alert: DomicileMemoryNearlyFull
        expr: process_resident_memory_bytes{job="domicile"} > 0.8 * (domicile_memory_limit_bytes > 0)
        for: 10m
        labels: {severity: ticket}
        annotations:
          summary: "{{ $labels.instance }} uses {{ $value | humanize1024 }}B of memory, over 80 % of what it may; beyond it the system ends the node."
      - alert: DomicileSlowDisk
        expr: histogram_quantile(0.99, sum by (region, instance, le) (rate(domicile_storage_append_seconds_bucket[5m]))) > 0.05
        for: 10m
        labels: {severity: ticket}
        annotations:
          summary: "{{ $labels.instance }} appends to its log in {{ $value | humanizeDuration }} at the 99th percentile."
      - alert: DomicileDiskHangs
        expr: increase(domicile_storage_slow_calls_total[10m]) > 0
        labels: {severity: ticket}
        annotations:
          summary: The disk of {{ $labels.instance }} hangs for seconds.
      - alert: DomicileDiskStalled
        expr: increase(domicile_storage_stalls_total[1h]) > 0
        labels: {severity: page}
        annotations:
          summary: "{{ $labels.instance }} gave up on its disk."
      - alert: DomicileQueueFull
        expr: increase(domicile_cluster_queue_full_total[5m]) > 0
        labels: {severity: ticket}
        annotations:
          summary: "{{ $labels.instance }} refused writes: more came than the region takes."
      - alert: DomicileClockSkew
        expr: abs(domicile_cluster_clock_offset_seconds) > 1
        for: 5m
        labels: {severity: ticket}
        annotations:
          summary: The clock of {{ $labels.instance }} and the leader's differ by {{ $value | humanizeDuration }}.
      - alert: DomicileCertificateEnds
        expr: domicile_cluster_certificate_expiry_timestamp_seconds - time() < 30 * 86400
        labels: {severity: ticket}
        annotations:
          summary: The certificate of {{ $labels.instance }} ends in {{ $value | humanizeDuration }}.
      - alert: DomicilePublicCertificateEnds
        expr: domicile_public_certificate_expiry_timestamp_seconds - time() < 7 * 86400
        labels: {severity: ticket}
        annotations:
          summary: The public certificate of {{ $labels.instance }} ends in {{ $value | humanizeDuration }}; a negative time is since when browsers refuse it.
      - alert: DomicilePeersRefused
        expr: increase(domicile_cluster_refused_peers_total[10m]) > 5
        labels: {severity: ticket}
        annotations:
          summary: Somebody knocks at {{ $labels.instance }} with a certificate of another region, cluster or node.
      - alert: DomicileLogLinesLost
        expr: increase(domicile_log_lines_dropped_total[5m]) > 0
        labels: {severity: ticket}
        annotations:
          summary: The program that reads the log of {{ $labels.instance }} is too slow, and lines are lost.
