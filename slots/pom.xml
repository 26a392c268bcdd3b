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
  <artifactId>slots</artifactId>
  <name>Granary slots</name>
  <description>Hash slots: the data in them and the commands on it</description>

  <properties>
    <!-- Random trials of large collections run for long enough to be optimized. -->
    <granary.test.options>${granary.test.one-jvm}</granary.test.options>
    <granary.test.heap>${granary.test.one-heap}</granary.test.heap>
  </properties>

  <dependencies>
    <dependency>
      <groupId>io.granary</groupId>
      <artifactId>resp</artifactId>
    </dependency>
    <dependency>
      <groupId>com.google.re2j</groupId>
      <artifactId>re2j</artifactId>
    </dependency>
    <dependency>
      <groupId>com.google.errorprone</groupId>
      <artifactId>error_prone_annotations</artifactId>
      <scope>provided</scope>
    </dependency>
  </dependencies>

  <build>
    <plugins>
      <plugin>
        <artifactId>maven-surefire-plugin</artifactId>
        <executions>
          <execution>
            <!-- What the second compiler makes of the code depends on what else the JVM has run. -->
            <id>optimized</id>
            <goals><goal>test</goal></goals>
            <configuration>
              <argLine>${granary.jvm} -XX:+UseSerialGC -Xmx${granary.test.heap}</argLine>
              <skip>${granary.test.verify-only}</skip>
              <groups>(${granary.tags}) &amp; optimized</groups>
            </configuration>
          </execution>
        </executions>
      </plugin>
      <plugin>
        <!-- Transcripts and their player, which the tests of node play against a whole node. -->
        <groupId>org.apache.maven.plugins</groupId>
        <artifactId>maven-jar-plugin</artifactId>
        <executions>
          <execution>
            <goals><goal>test-jar</goal></goals>
          </execution>
        </executions>
      </plugin>
    </plugins>
  </build>
</project>
