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
    <dependency>
      <!-- Zstandard, for files and streams, and for the directive "compression". -->
      <groupId>com.github.luben</groupId>
      <artifactId>zstd-jni</artifactId>
    </dependency>
    <dependency>
      <!-- Only its native libraries are used. -->
      <groupId>at.yawk.lz4</groupId>
      <artifactId>lz4-java</artifactId>
      <scope>runtime</scope>
    </dependency>
  </dependencies>
</project>
