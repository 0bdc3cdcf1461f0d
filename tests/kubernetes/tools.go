//go:build tools

// Package tools pins the Go types of the third-party resources that the chart uses. scripts/kubernetes generates their
// CustomResourceDefinitions with controller-gen.
package tools

import (
	_ "github.com/cert-manager/cert-manager/pkg/apis/certmanager/v1"
	_ "github.com/prometheus-operator/prometheus-operator/pkg/apis/monitoring/v1"
	_ "sigs.k8s.io/controller-tools/cmd/controller-gen"
	_ "sigs.k8s.io/gateway-api/apis/v1"
)
