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
  <artifactId>testing</artifactId>
  <description>Crashing disks, simulated clocks, seeded tests, the real-kernel rig.</description>
  <dependencies>
    <dependency>
      <groupId>io.lumeo</groupId>
      <artifactId>block</artifactId>
    </dependency>
    <dependency>
      <groupId>io.lumeo</groupId>
      <artifactId>commands</artifactId>
    </dependency>
    <dependency>
      <groupId>io.lumeo</groupId>
      <artifactId>storage</artifactId>
    </dependency>
    <dependency>
      <groupId>io.lumeo</groupId>
      <artifactId>protocol</artifactId>
    </dependency>
    <dependency>
      <groupId>org.junit.jupiter</groupId>
      <artifactId>junit-jupiter</artifactId>
      <scope>compile</scope>
    </dependency>
    <dependency>
      <groupId>org.awaitility</groupId>
      <artifactId>awaitility</artifactId>
    </dependency>
  </dependencies>
</project>
