<?xml version="1.0" encoding="UTF-8"?>
<project xmlns="http://maven.apache.org/POM/4.0.0"
         xmlns:xsi="http://www.w3.org/2001/XMLSchema-instance"
         xsi:schemaLocation="http://maven.apache.org/POM/4.0.0 http://maven.apache.org/xsd/maven-4.0.0.xsd">
  <modelVersion>4.0.0</modelVersion>
  <parent>
    <groupId>io.lumeo</groupId>
    <artifactId>lumeo</artifactId>
    <version>0.5.0-SNAPSHOT</version>
    <relativePath>../..</relativePath>
  </parent>
  <artifactId>simulation</artifactId>
  <description>A whole cluster in one thread, from a seed, under every fault.</description>
  <properties>
    <tempdir.factory>io.lumeo.testing.TmpfsTempDirFactory</tempdir.factory>
    <tests.compiler>${second.compiler}</tests.compiler>
    <!-- A sixth of a history's time would go into stack traces, most of which is JUnit. -->
    <argLine>-XX:MaxJavaStackTraceDepth=32</argLine>
  </properties>
  <dependencies>
    <dependency>
      <groupId>io.lumeo</groupId>
      <artifactId>master</artifactId>
    </dependency>
    <dependency>
      <groupId>io.lumeo</groupId>
      <artifactId>datanode</artifactId>
    </dependency>
    <dependency>
      <groupId>io.lumeo</groupId>
      <artifactId>gateway</artifactId>
    </dependency>
    <dependency>
      <groupId>io.lumeo</groupId>
      <artifactId>files</artifactId>
    </dependency>
    <dependency>
      <groupId>io.lumeo</groupId>
      <artifactId>testing</artifactId>
      <scope>test</scope>
    </dependency>
    <dependency>
      <groupId>io.lumeo</groupId>
      <artifactId>datanode</artifactId>
      <version>${project.version}</version>
      <type>test-jar</type>
      <scope>test</scope>
    </dependency>
  </dependencies>
</project>
