// Follows one key with Consul's Go client or with viper, and prints each value.
//
//	follow api|plan|viper ADDRESS KEY
//
// Both libraries take the API key from CONSUL_HTTP_TOKEN.
package main

import (
	"fmt"
	"log"
	"os"
	"time"

	"github.com/hashicorp/consul/api"
	"github.com/hashicorp/consul/api/watch"
	"github.com/spf13/viper"
	_ "github.com/spf13/viper/remote"
)

const pause = 200 * time.Millisecond

func main() {
	modes := map[string]func(address, key string) error{"api": withQueries, "plan": withPlan, "viper": withViper}
	if len(os.Args) != 4 || modes[os.Args[1]] == nil {
		log.Fatal("usage: follow api|plan|viper ADDRESS KEY")
	}
	log.Fatal(modes[os.Args[1]](os.Args[2], os.Args[3]))
}

func withQueries(address, key string) error {
	client, err := api.NewClient(&api.Config{Address: address})
	if err != nil {
		return err
	}
	var index uint64
	for {
		pair, meta, err := client.KV().Get(key, &api.QueryOptions{WaitIndex: index})
		if err != nil {
			log.Print(err)
			time.Sleep(pause)
			continue
		}
		index = meta.LastIndex
		if pair == nil {
			fmt.Println("value")
		} else {
			fmt.Println("value", string(pair.Value))
		}
	}
}

// The key is a prefix here, with one key below it.
func withPlan(address, prefix string) error {
	plan, err := watch.Parse(map[string]any{"type": "keyprefix", "prefix": prefix})
	if err != nil {
		return err
	}
	plan.Handler = func(_ uint64, result any) {
		text := ""
		for _, pair := range result.(api.KVPairs) {
			text += string(pair.Value)
		}
		fmt.Println("value", text)
	}
	return plan.Run(address)
}

// The document is an object with the member `greeting`.
func withViper(address, key string) error {
	if err := viper.AddRemoteProvider("consul", address, key); err != nil {
		return err
	}
	viper.SetConfigType("json")
	if err := viper.ReadRemoteConfig(); err != nil {
		return err
	}
	for {
		fmt.Println("value", viper.GetString("greeting"))
		time.Sleep(pause)
		if err := viper.WatchRemoteConfig(); err != nil {
			log.Print(err)
		}
	}
}
