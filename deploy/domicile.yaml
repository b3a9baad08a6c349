# Configuration of one Domicile node. Unknown keys are refused; `domicile serve --config FILE --check` checks this file and
# the files that it names. Durations are like "5s"; secrets are paths of files that only the service's user can read.

# The hosting region that this node serves. It must be the region of the node's certificate.
region: us

# Every hosting region, for the sign-in page and for error texts. A static list: no region ever calls another.
regions:
  - id: us
    name: United States
    url: https://us.domicile.example          # for IdPs and API clients, no trailing slash
    login_url: https://us.domicile.example/login # as browsers reach it; default: url + /login
  - id: eu
    name: European Union
    url: https://eu.domicile.example

# Log, snapshots and the node's identity. All of it is encrypted with the keyring, except the node's own name.
data_dir: /var/lib/domicile

# Public listener for IdPs, people and API clients. Without the two TLS files it speaks plain HTTP, for a proxy that ends TLS.
listen: 0.0.0.0:8443                          # default 127.0.0.1:8080
tls_certificate_file: /etc/domicile/public.pem
tls_key_file: /etc/domicile/public.key

# Private listener: /metrics, /healthz, /readyz, /status, /debug. It asks for no password: the node's address in a network
# that only the balancer, Prometheus and operators reach (docs/monitoring.md, "Protect the operations port").
ops_listen: 10.0.0.11:9080                    # default 127.0.0.1:9080, for an agent on the node itself

# Networks of proxies and balancers that may say which client a request comes from, in this header and in no other. Default: none.
trusted_proxies: []
client_header: X-Forwarded-For

# For balancers on layer 4, such as an AWS NLB or HAProxy in TCP mode: those of trusted_proxies begin each connection with the PROXY
# protocol (docs/configuration.md, "Proxies and load balancers").
proxy_protocol: false

# Environment variables that values in this file may refer to, as ${NODE}.
variables: []

# The region's keys, the same on every node of the region (made by `domicile pki init`).
keyring_file: /etc/domicile/keyring.json
# Or, in its place, a program and its arguments that print them: [vault, kv, get, -field=ring, secret/domicile/us]
keyring_command: []

# Bearer token of the administration API. Without it the API refuses everybody.
operator_token_file: /etc/domicile/operator-token

# The mutually authenticated link between the nodes of the region.
peer:
  listen: 0.0.0.0:7946
  advertise: us-1.internal:7946               # what the other nodes dial; a name is resolved anew at each dial
  seeds: [us-1.internal:7946, us-2.internal:7946, us-3.internal:7946]
  # Nodes that found a new region together, once every seed has answered that it holds no data; 0 on nodes that join later.
  bootstrap_expect: 3
  certificate_file: /etc/domicile/us-1.pem
  key_file: /etc/domicile/us-1.key
  ca_file: /etc/domicile/ca.pem

# Identity providers on private addresses that this operator trusts. Default: none.
idp:
  allow_private: []

# Your own applications on private addresses, and on ports besides 443: they are told there when a session ended (back-channel
# logout). Default: none.
applications:
  allow_private: []
  allow_ports: []

# The DNS resolvers that look for the proofs of organizations' domains (TXT records). Each is asked, and those that answer have
# to agree. Default: the system's, as one.
dns:
  servers: []

# The mail server that takes mails to the owners of organizations ("your directory sync fails", "your client secret expires")
# and to those who review connection requests (operators). The same on every node: the leader sends
# notices, every node codes for sign-in. Without it no mail is sent. tls is starttls (default), implicit (mostly port 465) or none.
mail:
  smtp: smtp.us.domicile.example:587
  tls: starttls
  from: Domicile <no-reply@us.domicile.example>
  username: domicile                          # without it: no authentication
  password_file: /etc/domicile/mail-password   # or oauth: docs/configuration.md, "Mail"
  language: en                                # or de: of mails that no browser asked for
  operators: [review@domicile.example]        # without them: nobody is told that a request waits

# How the product shows itself on pages and in mails. The same on every node. Default: as Domicile.
brand:
  name: ""                                    # Harbour Cloud
  logo: ""                                    # /etc/domicile/logo.svg, or a PNG or JPEG; at most 256 KiB
  color: ""                                   # "#7a1fa2": buttons and links
  support_url: ""                             # https://help.example.com, or mailto:help@example.com

# Your service that sends codes to people's telephones: it gets a signed POST for each (docs/configuration.md, "Text messages").
# The same on every node. Default: none, and nobody can confirm a telephone number.
phone:
  webhook: ""                                 # https://sms.internal.example/codes
  secret_file: ""                             # /etc/domicile/phone-secret: openssl rand -base64 32
  allow_private: []

# Where the leader keeps backups: a directory that every node mounts, or s3://bucket/prefix with keys or a role in s3 (docs/backup.md). The same on
# every node. Nodes without data do not bootstrap while it has backups of their cluster. Default: none are taken by schedule.
backup:
  to: ""                                      # /mnt/backups

log:
  level: info                                 # debug, info, warn, error
  format: json                                # json, text
  endpoint: ""                                # an OTLP/HTTP collector that gets it, too

# Spans go to an OTLP/HTTP collector of the same region, and wait for a minute while it is away. Errors are always kept.
traces:
  endpoint: ""                                # http://127.0.0.1:4318
  sample: 0.01
  trust_forwarded: false                      # true: trusted_proxies replace their clients' traceparent, so their traces continue

# Metrics go to such a collector, too, once a minute. Prometheus reads them at ops_listen.
metrics:
  endpoint: ""

# Lets OTEL_* environment variables set collectors, sampler and service name where this file does not (docs/monitoring.md).
otel_variables: false

# How long a stopping node goes on serving after it has said that it is not ready, so that balancers notice.
drain_delay: 5s
