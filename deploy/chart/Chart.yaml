apiVersion: v2
name: domicile
description: One region of Domicile
type: application
version: 0.1.0
