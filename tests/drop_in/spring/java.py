"""The jars of Spring, and the commands that run our Java programs with them."""
from bed import sources, tool

JAVA = ["java", "-XX:TieredStopAtLevel=1", "-XX:+UseSerialGC"]


def java_command(folder, *programs):
    """`java` with the dependencies of the folder's pom.xml, and these files of the folder compiled."""
    pom = f"spring/{folder}/pom.xml"
    jars = tool(f"spring-{folder}-jars", sources(pom), f"""cp "$HERE/{pom}" .
        MAVEN_OPTS="{' '.join(JAVA[1:])}" mvn --batch-mode --quiet dependency:copy-dependencies -DoutputDirectory=.""")
    paths = [f"spring/{folder}/{program}" for program in programs]
    files = " ".join(f'"$HERE/{path}"' for path in paths)
    classes = tool(f"spring-{folder}", sources(*paths), f'javac -J{JAVA[1]} -proc:none -cp "{jars}/*" -d . {files}')
    return [*JAVA, "-cp", f"{classes}:{jars}/*"]


def server():
    return java_command("server", "Server.java")


def application():
    return java_command("application", "Shop.java", "Cases.java", "../../../cli/spring/Oracle.java")
