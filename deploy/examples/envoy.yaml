# Forward auth with Envoy (ext_authz over HTTP). Paths under /app/ require sign-in, and all other paths on this host go to Domicile.
# README.md describes the headers. TLS must be terminated in front of this listener.
static_resources:
  listeners:
    - name: public
      address: {socket_address: {address: 0.0.0.0, port_value: 8000}}
      filter_chains:
        - filters:
            - name: envoy.filters.network.http_connection_manager
              typed_config:
                "@type": type.googleapis.com/envoy.extensions.filters.network.http_connection_manager.v3.HttpConnectionManager
                stat_prefix: public
                # Append the peer's address to X-Forwarded-For, so that a client cannot spoof its address. Domicile trusts this header only
                # from trusted_proxies.
                use_remote_address: true
                # X_Auth_User from a client would look like X-Auth-User to the application.
                common_http_protocol_options: {headers_with_underscores_action: REJECT_REQUEST}
                http_filters:
                  # Remove identity headers sent by the client first. Doing this in the route would also remove Domicile's headers, because
                  # routing comes after ext_authz.
                  - name: envoy.filters.http.header_mutation
                    typed_config:
                      "@type": type.googleapis.com/envoy.extensions.filters.http.header_mutation.v3.HeaderMutation
                      mutations:
                        request_mutations:
                          - remove: x-auth-user
                          - remove: x-auth-email
                          - remove: x-auth-name
                          - remove: x-auth-organization
                          - remove: x-auth-organization-role
                          - remove: x-auth-teams
                          - remove: x-auth-session
                          - remove: x-auth-phone
                          - remove: x-auth-phone-verified
                  - name: envoy.filters.http.ext_authz
                    typed_config:
                      "@type": type.googleapis.com/envoy.extensions.filters.http.ext_authz.v3.ExtAuthz
                      transport_api_version: V3
                      failure_mode_allow: false
                      # If Domicile cannot check the session, respond with 503 instead of Envoy's default 403.
                      status_on_error: {code: ServiceUnavailable}
                      # Only the cookie is needed, so no other header is sent.
                      allowed_headers: {patterns: [{exact: cookie}]}
                      http_service:
                        server_uri: {uri: "http://127.0.0.1:8080", cluster: domicile, timeout: 2s}
                        # Envoy appends the request's path to this prefix. It is used only as the return URL after sign-in.
                        path_prefix: /auth/verify
                        authorization_response:
                          allowed_upstream_headers:
                            patterns:
                              - exact: x-auth-user
                              - exact: x-auth-email
                              - exact: x-auth-name
                              - exact: x-auth-organization
                              - exact: x-auth-organization-role
                              - exact: x-auth-teams
                              - exact: x-auth-session
                              - exact: x-auth-phone
                              - exact: x-auth-phone-verified
                  - name: envoy.filters.http.router
                    typed_config: {"@type": type.googleapis.com/envoy.extensions.filters.http.router.v3.Router}
                route_config:
                  virtual_hosts:
                    - name: us
                      domains: ["*"]
                      routes:
                        - match: {prefix: /app/}
                          route: {cluster: app}
                        - match: {prefix: /}
                          route: {cluster: domicile, timeout: 0s} # Domicile has its own timeouts; the default of 15 s would cut off event streams and snapshots
                          typed_per_filter_config:
                            envoy.filters.http.ext_authz:
                              "@type": type.googleapis.com/envoy.extensions.filters.http.ext_authz.v3.ExtAuthzPerRoute
                              disabled: true
  clusters:
    - name: domicile
      type: STATIC
      # Envoy must close idle connections before Domicile does, which is after eleven minutes. Envoy's default is one hour.
      typed_extension_protocol_options:
        envoy.extensions.upstreams.http.v3.HttpProtocolOptions:
          "@type": type.googleapis.com/envoy.extensions.upstreams.http.v3.HttpProtocolOptions
          common_http_protocol_options: {idle_timeout: 300s}
          explicit_http_config: {http_protocol_options: {}}
      load_assignment:
        cluster_name: domicile
        endpoints: [{lb_endpoints: [{endpoint: {address: {socket_address: {address: 127.0.0.1, port_value: 8080}}}}]}]
    - name: app
      type: STATIC
      load_assignment:
        cluster_name: app
        endpoints: [{lb_endpoints: [{endpoint: {address: {socket_address: {address: 127.0.0.1, port_value: 9000}}}}]}]
