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
  <artifactId>protocol</artifactId>
  <description>The messages of a cluster, and the interfaces through which time, the network and consensus come in.</description>
  <properties>
    <annotation.processing>full</annotation.processing>
  </properties>
  <dependencies>
    <dependency>
      <groupId>io.lumeo</groupId>
      <artifactId>block</artifactId>
    </dependency>
    <dependency>
      <groupId>io.lumeo</groupId>
      <artifactId>storage</artifactId>
    </dependency>
  </dependencies>
  <build>
    <resources>
      <resource>
        <!-- release.txt takes the version from here. -->
        <directory>src/main/resources</directory>
        <filtering>true</filtering>
      </resource>
    </resources>
  </build>
</project>
