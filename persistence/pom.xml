<?xml version="1.0" encoding="UTF-8"?>
<project xmlns="http://maven.apache.org/POM/4.0.0"
         xmlns:xsi="http://www.w3.org/2001/XMLSchema-instance"
         xsi:schemaLocation="http://maven.apache.org/POM/4.0.0 http://maven.apache.org/xsd/maven-4.0.0.xsd">
  <modelVersion>4.0.0</modelVersion>
  <parent>
    <groupId>io.granary</groupId>
    <artifactId>granary</artifactId>
    <version>0.7.0</version>
  </parent>
  <artifactId>persistence</artifactId>
  <name>Granary persistence</name>
  <description>What a node keeps on disk</description>

  <dependencies>
    <dependency>
      <groupId>io.granary</groupId>
      <artifactId>slots</artifactId>
    </dependency>
    <dependency>
      <groupId>io.granary</groupId>
      <artifactId>modules</artifactId>
    </dependency>
  </dependencies>
</project>
