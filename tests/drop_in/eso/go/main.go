// Reads from Guardian with the webhook provider of the External Secrets Operator.
//
//	eso STORES data|extract KEY PROPERTY VERSION    prints one result as JSON
//	eso STORES follow KEY PROPERTY ""               prints the value until it is killed
//
// STORES is a YAML file with the stores `guardian` and `guardian-map`. GUARDIAN_KEY is the API key.
package main

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"log"
	"os"
	"strings"
	"time"

	esv1 "github.com/external-secrets/external-secrets/apis/externalsecrets/v1"
	"github.com/external-secrets/external-secrets/pkg/provider/webhook"
	corev1 "k8s.io/api/core/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/yaml"
)

// credentials stands for the API server, which the provider asks only for the Secret with the API key.
type credentials struct{ client.Client }

func (credentials) Get(_ context.Context, _ client.ObjectKey, into client.Object, _ ...client.GetOption) error {
	secret := into.(*corev1.Secret)
	secret.Labels = map[string]string{"external-secrets.io/type": "webhook"}
	secret.Data = map[string][]byte{"key": []byte(os.Getenv("GUARDIAN_KEY"))}
	return nil
}

func must[T any](value T, err error) T {
	if err != nil {
		log.Fatal(err)
	}
	return value
}

func open(ctx context.Context, file, name string) esv1.SecretsClient {
	for _, document := range strings.Split(string(must(os.ReadFile(file))), "\n---\n") {
		var store esv1.SecretStore
		if err := yaml.UnmarshalStrict([]byte(document), &store); err != nil {
			log.Fatal(err)
		}
		if store.Name == name {
			return must((&webhook.Provider{}).NewClient(ctx, &store, credentials{}, "default"))
		}
	}
	log.Fatalf("%s has no store %s", file, name)
	return nil
}

func report(found any, err error) {
	result := map[string]any{"found": found}
	if errors.Is(err, esv1.NoSecretErr) {
		result = map[string]any{"missing": true}
	} else if err != nil {
		result = map[string]any{"error": err.Error()}
	}
	fmt.Println(string(must(json.Marshal(result))))
}

func main() {
	ctx, file, mode := context.Background(), os.Args[1], os.Args[2]
	ref := esv1.ExternalSecretDataRemoteRef{Key: os.Args[3], Property: os.Args[4], Version: os.Args[5]}
	switch mode {
	case "data":
		value, err := open(ctx, file, "guardian").GetSecret(ctx, ref)
		report(string(value), err)
	case "extract":
		values, err := open(ctx, file, "guardian-map").GetSecretMap(ctx, ref)
		texts := map[string]string{}
		for key, value := range values {
			texts[key] = string(value)
		}
		report(texts, err)
	case "follow":
		store := open(ctx, file, "guardian")
		for range time.Tick(200 * time.Millisecond) {
			// The operator keeps a Secret after any error but this one.
			if value, err := store.GetSecret(ctx, ref); err == nil || errors.Is(err, esv1.NoSecretErr) {
				fmt.Println("value", string(value))
			} else {
				fmt.Println("error", err)
			}
		}
	default:
		log.Fatalf("unknown mode %s", mode)
	}
}
