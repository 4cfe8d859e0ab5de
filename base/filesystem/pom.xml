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
  <artifactId>filesystem</artifactId>
  <description>Probes, formats, checks, mounts, freezes, grows, trims and measures file systems.</description>
  <properties>
    <coverage.minimum>0.85</coverage.minimum>
  </properties>
  <dependencies>
    <dependency>
      <groupId>io.lumeo</groupId>
      <artifactId>block</artifactId>
    </dependency>
    <dependency>
      <groupId>io.lumeo</groupId>
      <artifactId>common</artifactId>
    </dependency>
    <dependency>
      <groupId>io.lumeo</groupId>
      <artifactId>commands</artifactId>
    </dependency>
    <dependency>
      <groupId>org.awaitility</groupId>
      <artifactId>awaitility</artifactId>
      <scope>test</scope>
    </dependency>
  </dependencies>
</project>
