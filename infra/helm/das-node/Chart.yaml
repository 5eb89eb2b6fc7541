apiVersion: v2
name: das-node
description: Runs a script on all your machines
type: application
version: '0.5.0'
kubeVersion: '>=1.30.0-0'
