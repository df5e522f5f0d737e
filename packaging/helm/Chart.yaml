apiVersion: v2
name: parley
description: A chat backend, as a single process or as a replicated cluster
type: application
version: 2.0.0
kubeVersion: ">=1.30.0-0"
