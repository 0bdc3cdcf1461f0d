# shellcheck shell=bash disable=SC2034,SC2154 # `compare` sources this file.
# The interface of the Java SDK and of its Spring Boot starter, by japicmp: for compiled programs and for their sources.
# The starter for Spring Boot 4 has the same public classes, from the same files.

sources=(sdks/java/sdk/src/main sdks/java/spring-boot-starter/src/main)
readonly japicmp=$parts/japicmp.xml
readonly poms=(sdks/java/pom.xml sdks/java/sdk/pom.xml sdks/java/spring-boot{,4}-starter/pom.xml)
readonly light=(-XX:TieredStopAtLevel=1 -XX:+UseSerialGC)

maven() { MAVEN_OPTS="${MAVEN_OPTS:-} ${light[*]}" mvn --batch-mode --quiet "$@"; }

# Maven gets a copy without sources, so that it compiles nothing and disturbs no other build.
install_libraries() {
    mkdir -p "$1/project" && cp --parents "${poms[@]}" "$1/project" || return
    maven --file "$1/project/sdks/java" compile dependency:copy-dependencies -DincludeScope=compile \
        --projects '!spring-boot4-starter' -DexcludeGroupIds=guardian.config -DoutputDirectory="$1/libraries" &&
        maven --file "$japicmp" dependency:copy-dependencies -DoutputDirectory="$1/japicmp"
}

setup() {
    need_java
    tools=$(cached_tool japicmp "$(cat "$japicmp" "${poms[@]}")" install_libraries)
    libraries=$(printf '%s:' "$tools"/libraries/*.jar)
    libraries=${libraries%:}
}

describe() {
    local files
    mapfile -t files < <(find "${sources[@]/#/$1/}" -name '*.java')
    javac "${light[@]/#/-J}" -proc:none -encoding UTF-8 -cp "$libraries" -d "$2/classes" "${files[@]}"
    jar "${light[@]/#/-J}" --create --file "$2/sdk.jar" -C "$2/classes" .
}

# --only-incompatible would hide the changes that break only sources.
compare() {
    java "${light[@]}" -cp "$tools/japicmp/*" japicmp.JApiCmp --old "$1/sdk.jar" --new "$2/sdk.jar" \
        --old-classpath "$libraries" --new-classpath "$libraries" --only-modified
}
