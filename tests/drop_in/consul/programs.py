"""The real Consul and its clients, installed into the cache on first use."""
import sys

from bed import conda, sources, tool

CONSUL, NPM_CONSUL, PY_CONSUL = "1.7.3", "2.0.1", "1.8.0"


def consul():
    return conda("consul", f"consul={CONSUL}") / "consul"


def go_clients():
    """The folder with `follow` and `consul-template`. Without optimisation, they compile in half the time."""
    script = """cp "$HERE"/consul/go/* .
        CGO_ENABLED=0 go build -p 1 -gcflags='all=-N -l -dwarf=false' -ldflags='-s -w' -o bin/ \
            . github.com/hashicorp/consul-template
        mv bin/consul bin/follow"""
    return tool("consul-go", sources("consul/go/go.mod", "consul/go/go.sum", "consul/go/main.go"), script) / "bin"


def spring_class_path():
    script = """cp "$HERE"/consul/spring/* .
        MAVEN_OPTS='-XX:TieredStopAtLevel=1 -XX:+UseSerialGC' \
            mvn --batch-mode --quiet dependency:copy-dependencies -DoutputDirectory=lib
        javac -J-XX:TieredStopAtLevel=1 -proc:none -cp 'lib/*' -d classes Follow.java"""
    folder = tool("consul-spring", sources("consul/spring/pom.xml", "consul/spring/Follow.java"), script)
    return f"{folder}/classes:{folder}/lib/*"


def node_modules():
    script = f"npm install --silent --no-audit --no-fund --ignore-scripts --prefix . consul@{NPM_CONSUL}"
    return tool("consul-npm", "", script) / "node_modules"


def python_packages():
    script = f"'{sys.executable}' -m pip install --quiet --disable-pip-version-check --target . py-consul=={PY_CONSUL}"
    return tool("consul-python", sys.version, script)
