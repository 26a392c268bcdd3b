<?xml version="1.0" encoding="UTF-8"?>
<assembly xmlns="http://maven.apache.org/ASSEMBLY/2.2.0"
          xmlns:xsi="http://www.w3.org/2001/XMLSchema-instance"
          xsi:schemaLocation="http://maven.apache.org/ASSEMBLY/2.2.0 http://maven.apache.org/xsd/assembly-2.2.0.xsd">
  <!-- target/dist: what is needed to run a node and the CLI beside a Java 25, nothing more. -->
  <id>dist</id>
  <formats><format>dir</format></formats>
  <includeBaseDirectory>false</includeBaseDirectory>
  <fileSets>
    <fileSet>
      <directory>${maven.multiModuleProjectDirectory}/bin</directory>
      <outputDirectory>bin</outputDirectory>
      <fileMode>0755</fileMode>
    </fileSet>
    <fileSet>
      <directory>${maven.multiModuleProjectDirectory}</directory>
      <outputDirectory/>
      <includes>
        <include>LICENSE</include>
        <include>THIRD-PARTY.md</include>
      </includes>
    </fileSet>
  </fileSets>
  <dependencySets>
    <dependencySet>
      <outputDirectory>lib</outputDirectory>
      <useProjectArtifact>true</useProjectArtifact>
      <scope>runtime</scope>
      <excludes>
        <exclude>io.granary:tools</exclude>
        <exclude>info.picocli:*</exclude>
        <exclude>com.google.guava:*</exclude>
        <exclude>com.fasterxml.jackson.core:*</exclude>
        <exclude>org.webjars.npm:*</exclude>
        <exclude>io.netty:netty-all</exclude>
        <!-- The native libraries are in lib/native. -->
        <exclude>*:*:*:linux-*:*</exclude>
        <exclude>*:*:*:osx-*:*</exclude>
      </excludes>
    </dependencySet>
    <dependencySet>
      <!-- What the CLI needs on top of the server's own class path. -->
      <outputDirectory>lib/tools</outputDirectory>
      <useProjectArtifact>true</useProjectArtifact>
      <scope>runtime</scope>
      <includes>
        <include>io.granary:tools</include>
        <include>info.picocli:*</include>
        <include>com.google.guava:*</include>
        <include>com.fasterxml.jackson.core:*</include>
        <include>org.webjars.npm:*</include>
      </includes>
    </dependencySet>
    <dependencySet>
      <!-- Netty's native libraries. Netty could also unpack them from its jars into /tmp, but some machines run nothing from there. -->
      <outputDirectory>lib/native</outputDirectory>
      <useProjectArtifact>false</useProjectArtifact>
      <scope>runtime</scope>
      <includes>
        <include>io.netty:netty-transport-native-*:*:linux-*</include>
        <include>io.netty:netty-transport-native-*:*:osx-*</include>
        <include>io.netty:netty-tcnative-boringssl-static:*:linux-*</include>
      </includes>
      <excludes>
        <exclude>*:*:*:linux-riscv64:*</exclude>
      </excludes>
      <unpack>true</unpack>
      <unpackOptions>
        <includes><include>META-INF/native/**</include></includes>
      </unpackOptions>
    </dependencySet>
  </dependencySets>
</assembly>
