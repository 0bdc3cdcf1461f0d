<project xmlns="http://maven.apache.org/POM/4.0.0">
  <modelVersion>4.0.0</modelVersion>
  <parent>
    <groupId>guardian.config</groupId>
    <artifactId>guardian-parent</artifactId>
    <version>0.6.0</version>
  </parent>
  <artifactId>guardian-flag-speed</artifactId>
  <description>The peers of the flag benchmark. Only scripts/sdk/java flags installs them.</description>
  <packaging>pom</packaging>
  <dependencies>
    <dependency>
      <groupId>com.launchdarkly</groupId>
      <artifactId>launchdarkly-java-server-sdk</artifactId>
      <version>7.18.0</version>
    </dependency>
    <dependency>
      <groupId>io.getunleash</groupId>
      <artifactId>yggdrasil-engine</artifactId>
      <version>0.5.1</version>
    </dependency>
  </dependencies>
</project>
