<project xmlns="http://maven.apache.org/POM/4.0.0">
  <modelVersion>4.0.0</modelVersion>
  <parent>
    <groupId>guardian.config</groupId>
    <artifactId>guardian-parent</artifactId>
    <version>0.6.0</version>
  </parent>
  <artifactId>guardian-example</artifactId>
  <description>A web service with a live config.</description>
  <dependencies>
    <dependency>
      <groupId>guardian.config</groupId>
      <artifactId>guardian-sdk</artifactId>
      <version>0.6.0</version>
    </dependency>
    <dependency>
      <groupId>org.apache.tomcat.embed</groupId>
      <artifactId>tomcat-embed-core</artifactId>
    </dependency>
  </dependencies>
</project>
