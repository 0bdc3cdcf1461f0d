// Package acceptance runs tofu against `guardian dev`, and judges by what the server then has. Use scripts/provider.
package acceptance

import (
	"bufio"
	"encoding/json"
	"fmt"
	"io"
	"log"
	"maps"
	"math/rand/v2"
	"net"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strconv"
	"strings"
	"sync"
	"syscall"
	"testing"
	"time"
)

const eventually = 3 * time.Minute

// shared has one node. Each test has its own project there.
var shared *cluster

type cluster struct {
	process *exec.Cmd
	folder  string
	nodes   []node
	key     string
}

type node struct {
	url      string
	pid      int
	isLeader bool
}

func TestMain(m *testing.M) {
	if os.Getenv("GUARDIAN_BIN") == "" || os.Getenv("PROVIDER_MIRROR") == "" {
		log.Fatal("run these tests with scripts/provider")
	}
	shared = startCluster(1)
	defer shared.stop()
	m.Run()
}

func must[T any](value T, err error) T {
	require(err)
	return value
}

func require(err error) {
	if err != nil {
		panic(err)
	}
}

func startCluster(size int) *cluster {
	c := &cluster{folder: must(os.MkdirTemp("", "guardian-provider"))}
	c.process = exec.Command(os.Getenv("GUARDIAN_BIN"), "dev", "--nodes", fmt.Sprint(size), "--port", fmt.Sprint(freePorts(size)))
	c.process.Dir = c.folder
	c.process.SysProcAttr = &syscall.SysProcAttr{Pdeathsig: syscall.SIGTERM}
	lines := bufio.NewScanner(must(c.process.StdoutPipe()))
	c.process.Stderr = c.process.Stdout
	require(c.process.Start())

	output := ""
	nodeLine := regexp.MustCompile(`(http://\S+) +process (\d+)(, leader)?`)
	for len(c.nodes) < size {
		if !lines.Scan() {
			panic("guardian dev has ended:\n" + output)
		}
		output += lines.Text() + "\n"
		if found := nodeLine.FindStringSubmatch(lines.Text()); found != nil {
			c.nodes = append(c.nodes, node{url: found[1], pid: must(strconv.Atoi(found[2])), isLeader: found[3] != ""})
		}
	}
	c.key = strings.TrimSpace(string(must(os.ReadFile(c.keyFile()))))
	return c
}

// freePorts returns the first HTTP port of a cluster. tests/support/kit/src/ports.rs lists the ranges of all tests.
func freePorts(count int) int {
	isFree := func(port int) bool {
		listener, err := net.Listen("tcp", fmt.Sprint("127.0.0.1:", port))
		return err == nil && listener.Close() == nil
	}
	for {
		first := 14000 + rand.IntN(1000-count)
		next := first
		for next < first+count && isFree(next) && isFree(next+1000) {
			next++
		}
		if next == first+count {
			return first
		}
	}
}

func (c *cluster) keyFile() string {
	return filepath.Join(c.folder, "guardian-dev", "admin.key")
}

func (c *cluster) stop() {
	require(c.process.Process.Signal(syscall.SIGTERM))
	must(c.process.Process.Wait())
	require(os.RemoveAll(c.folder))
}

// reply is a response of the server.
type reply struct {
	status   int
	body     string
	revision string
}

// at returns the value at a path such as items.0.id: a string as it is, and anything else as the server's JSON.
func (r reply) at(path string) string {
	value := json.RawMessage(r.body)
	for name := range strings.SplitSeq(path, ".") {
		var items []json.RawMessage
		var members map[string]json.RawMessage
		if index, err := strconv.Atoi(name); err == nil && json.Unmarshal(value, &items) == nil && index < len(items) {
			value = items[index]
		} else if json.Unmarshal(value, &members) == nil {
			value = members[name]
		} else {
			return ""
		}
	}

	text := string(value)
	if strings.HasPrefix(text, `"`) {
		require(json.Unmarshal(value, &text))
	}
	return text
}

func (c *cluster) request(token, method, path, body string, header http.Header) reply {
	request := must(http.NewRequest(method, c.nodes[0].url+"/api/v1"+path, strings.NewReader(body)))
	maps.Copy(request.Header, header)
	if token != "" {
		request.Header.Set("Authorization", "Bearer "+token)
	}
	if body != "" {
		request.Header.Set("Content-Type", "application/json")
	}

	response := must((&http.Client{Timeout: eventually}).Do(request))
	defer response.Body.Close()
	return reply{response.StatusCode, string(must(io.ReadAll(response.Body))), response.Header.Get("Guardian-Revision")}
}

// approver returns the access token of a user who may approve in all projects of the shared cluster.
var approver = sync.OnceValue(func() string {
	const account = `"email": "approver@example.org", "password": "seven quiet otters by the river"`
	id := shared.request(shared.key, "POST", "/users", `{"name": "Approver", `+account+`}`, nil).at("id")
	if granted := shared.request(shared.key, "PUT", "/members/"+id, `{"role": "platform-admin"}`, nil); granted.status != http.StatusOK {
		panic(granted.body)
	}
	return shared.request("", "POST", "/auth/login", "{"+account+"}", nil).at("access_token")
})
