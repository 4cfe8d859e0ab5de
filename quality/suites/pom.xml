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
  <artifactId>suites</artifactId>
  <packaging>pom</packaging>
  <description>Runs the unit tests of all modules in a few JVMs, longest classes first. See docs/decisions.</description>
  <!-- Two class paths, because the CLI and the test drivers are service providers that change what lower modules print. -->
  <modules>
    <module>core</module>
    <module>app</module>
  </modules>
  <properties>
    <tempdir.factory>io.lumeo.testing.TmpfsTempDirFactory</tempdir.factory>
    <tests.compiler>${second.compiler}</tests.compiler>
    <!-- For each suite. -->
    <forkCount>2</forkCount>
  </properties>
  <dependencies>
    <dependency>
      <groupId>com.networknt</groupId>
      <artifactId>json-schema-validator</artifactId>
      <scope>test</scope>
    </dependency>
    <dependency>
      <groupId>com.icegreen</groupId>
      <artifactId>greenmail</artifactId>
      <scope>test</scope>
      <exclusions>
        <exclusion>
          <!-- As in the modules that test with it. -->
          <groupId>*</groupId>
          <artifactId>*</artifactId>
        </exclusion>
      </exclusions>
    </dependency>
  </dependencies>
  <build>
    <plugins>
      <plugin>
        <artifactId>maven-surefire-plugin</artifactId>
        <configuration>
          <skipTests>${skipTests}</skipTests>
          <dependenciesToScan>
            <dependency>io.lumeo:*:test-jar</dependency>
          </dependenciesToScan>
          <!-- ./dev fills .surefire-times from quality/check/class-times.tsv. -->
          <runOrder>balanced</runOrder>
          <runOrderStatisticsFileChecksum>times</runOrderStatisticsFileChecksum>
        </configuration>
        <executions>
          <execution>
            <goals>
              <goal>test</goal>
            </goals>
          </execution>
        </executions>
      </plugin>
    </plugins>
  </build>
</project>
