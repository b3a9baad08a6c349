# What every installation has to say. The other files come on top of it.
image: registry.example/domicile:test
config:
  region: us
  regions:
    - {id: us, name: United States, url: "https://us.domicile.example"}
