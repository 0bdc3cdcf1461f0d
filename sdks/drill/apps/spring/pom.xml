<project xmlns="http://maven.apache.org/POM/4.0.0">
  <modelVersion>4.0.0</modelVersion>
  <parent>
    <groupId>guardian.config</groupId>
    <artifactId>guardian-parent</artifactId>
    <version>0.6.0</version>
    <relativePath>../../../java</relativePath>
  </parent>
  <artifactId>guardian-drill</artifactId>
  <description>The libraries of the drill's service, apart from the SDK and its starter.</description>
  <dependencies>
    <dependency>
      <groupId>org.springframework.boot</groupId>
      <artifactId>spring-boot-starter-web</artifactId>
    </dependency>
  </dependencies>
</project>
