# Forward auth with Traefik 3.4 or later, as a dynamic configuration file. Paths under /app/ require sign-in, and all other paths on this
# host go to Domicile. README.md describes the headers.
http:
  routers:
    domicile:
      rule: Host(`us.example.com`)
      service: domicile
      tls: {}
    app:
      rule: Host(`us.example.com`) && PathPrefix(`/app/`)
      service: app
      middlewares: [no-identity, sign-in, verify] # keep this order, so that the client's identity headers are removed first
      tls: {}

  middlewares:
    # An empty value removes a header. Both spellings are removed, because Traefik forwards headers with underscores, and many frameworks
    # read X_Auth_User as X-Auth-User.
    no-identity:
      headers:
        customRequestHeaders:
          X-Auth-User: ""
          X-Auth-Email: ""
          X-Auth-Name: ""
          X-Auth-Organization: ""
          X-Auth-Organization-Role: ""
          X-Auth-Teams: ""
          X-Auth-Session: ""
          X-Auth-Phone: ""
          X-Auth-Phone-Verified: ""
          X_Auth_User: ""
          X_Auth_Email: ""
          X_Auth_Name: ""
          X_Auth_Organization: ""
          X_Auth_Organization_Role: ""
          X_Auth_Teams: ""
          X_Auth_Session: ""
          X_Auth_Phone: ""
          X_Auth_Phone_Verified: ""

    # If the user is not signed in, replace the 401 with the redirect from /auth/start.
    sign-in:
      errors:
        status: ["401"]
        statusRewrites: {"401": 303}
        service: domicile
        query: /auth/start?rd={url}

    verify:
      forwardAuth:
        address: http://127.0.0.1:8080/auth/verify
        trustForwardHeader: false
        authRequestHeaders: [Cookie]
        authResponseHeaders:
          - X-Auth-User
          - X-Auth-Email
          - X-Auth-Name
          - X-Auth-Organization
          - X-Auth-Organization-Role
          - X-Auth-Teams
          - X-Auth-Session
          - X-Auth-Phone
          - X-Auth-Phone-Verified

  services:
    domicile:
      loadBalancer:
        servers: [{url: "http://127.0.0.1:8080"}]
    app:
      loadBalancer:
        servers: [{url: "http://127.0.0.1:9000"}]
