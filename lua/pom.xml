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
  <artifactId>lua</artifactId>
  <name>Granary lua</name>
  <description>Lua 5.1 with the libraries of Redis</description>

  <profiles>
    <profile>
      <!-- Some tests run the same scripts on a redis-server, which a class of slots' tests starts. -->
      <id>tests</id>
      <activation>
        <property><name>!maven.test.skip</name></property>
      </activation>
      <dependencies>
        <dependency>
          <groupId>io.granary</groupId>
          <artifactId>slots</artifactId>
          <scope>test</scope>
        </dependency>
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
