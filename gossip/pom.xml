<?xml version="1.0" encoding="UTF-8"?>
<project xmlns="http://maven.apache.org/POM/4.0.0"
         xmlns:xsi="http://www.w3.org/2001/XMLSchema-instance"
         xsi:schemaLocation="http://maven.apache.org/POM/4.0.0 http://maven.apache.org/xsd/maven-4.0.0.xsd">
  <modelVersion>4.0.0</modelVersion>
  <parent>
    <groupId>io.granary</groupId>
    <artifactId>granary</artifactId>
    <version>0.8.0</version>
  </parent>
  <artifactId>gossip</artifactId>
  <name>Granary gossip</name>
  <description>The cluster as a state machine without an edge</description>

  <properties>
    <!-- The simulations of clusters run for long enough to be optimized. -->
    <granary.test.options>${granary.test.one-jvm}</granary.test.options>
    <granary.test.heap>${granary.test.one-heap}</granary.test.heap>
  </properties>

  <dependencies>
    <dependency>
      <groupId>io.granary</groupId>
      <artifactId>slots</artifactId>
    </dependency>
  </dependencies>

  <profiles>
    <profile>
      <!-- The tiers of tests; a build without tests has no such jar. -->
      <id>tests</id>
      <activation>
        <property><name>!maven.test.skip</name></property>
      </activation>
      <dependencies>
        <dependency>
          <groupId>io.granary</groupId>
          <artifactId>slots</artifactId>
          <version>${project.version}</version>
          <type>test-jar</type>
          <scope>test</scope>
        </dependency>
      </dependencies>
    </profile>
  </profiles>
</project>
