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
  <artifactId>testing</artifactId>
  <name>Granary testing</name>
  <description>Clusters for the tests of applications</description>

  <properties>
    <bundled>io.granary.bundled</bundled>
  </properties>

  <dependencies>
    <dependency>
      <!-- The jar of this module contains the server and its libraries. "optional" keeps them out of the application's class path. -->
      <groupId>io.granary</groupId>
      <artifactId>node</artifactId>
      <optional>true</optional>
    </dependency>
    <dependency>
      <!-- The nodes log nothing. -->
      <groupId>org.slf4j</groupId>
      <artifactId>slf4j-nop</artifactId>
      <version>${slf4j.version}</version>
      <scope>runtime</scope>
      <optional>true</optional>
    </dependency>
    <dependency>
      <!-- For @GranaryTest. The application brings it. -->
      <groupId>org.junit.jupiter</groupId>
      <artifactId>junit-jupiter-api</artifactId>
      <scope>provided</scope>
    </dependency>
    <dependency>
      <!-- For GranaryConnectionDetails. The application brings it. -->
      <groupId>org.springframework.boot</groupId>
      <artifactId>spring-boot-data-redis</artifactId>
      <version>${spring-boot.version}</version>
      <scope>provided</scope>
    </dependency>
    <dependency>
      <groupId>org.springframework.boot</groupId>
      <artifactId>spring-boot-autoconfigure</artifactId>
      <version>${spring-boot.version}</version>
      <scope>provided</scope>
    </dependency>
    <dependency>
      <!-- For the cluster of a Spring context. The application brings it. -->
      <groupId>org.springframework</groupId>
      <artifactId>spring-test</artifactId>
      <version>${spring.version}</version>
      <scope>provided</scope>
    </dependency>
    <dependency>
      <groupId>org.awaitility</groupId>
      <artifactId>awaitility</artifactId>
      <scope>test</scope>
    </dependency>
    <dependency>
      <groupId>redis.clients</groupId>
      <artifactId>jedis</artifactId>
      <scope>test</scope>
    </dependency>
    <dependency>
      <groupId>org.redisson</groupId>
      <artifactId>redisson</artifactId>
      <version>${redisson.version}</version>
      <scope>test</scope>
    </dependency>
    <dependency>
      <groupId>org.springframework.session</groupId>
      <artifactId>spring-session-data-redis</artifactId>
      <version>${spring-session.version}</version>
      <scope>test</scope>
    </dependency>
  </dependencies>

  <build>
    <plugins>
      <plugin>
        <!-- The application chooses its own versions of these libraries, so the server's get other names. -->
        <groupId>org.apache.maven.plugins</groupId>
        <artifactId>maven-shade-plugin</artifactId>
        <executions>
          <execution>
            <phase>package</phase>
            <goals><goal>shade</goal></goals>
            <configuration>
              <createDependencyReducedPom>false</createDependencyReducedPom>
              <artifactSet>
                <excludes>
                  <!-- Java encrypts the connections. -->
                  <exclude>io.netty:netty-tcnative-boringssl-static</exclude>
                  <exclude>org.jspecify:jspecify</exclude>
                </excludes>
              </artifactSet>
              <relocations>
                <relocation><pattern>io.netty</pattern><shadedPattern>${bundled}.io.netty</shadedPattern></relocation>
                <!-- Netty finds its native libraries by the name of its package. -->
                <relocation>
                  <pattern>META-INF/native/libnetty</pattern>
                  <shadedPattern>META-INF/native/libio_granary_bundled_netty</shadedPattern>
                </relocation>
                <relocation><pattern>com.google.re2j</pattern><shadedPattern>${bundled}.com.google.re2j</shadedPattern></relocation>
                <relocation><pattern>org.tartarus.snowball</pattern><shadedPattern>${bundled}.org.tartarus.snowball</shadedPattern></relocation>
                <relocation>
                  <pattern>org.apache.commons.codec</pattern>
                  <shadedPattern>${bundled}.org.apache.commons.codec</shadedPattern>
                </relocation>
                <relocation>
                  <pattern>com.fasterxml.jackson.core</pattern>
                  <shadedPattern>${bundled}.com.fasterxml.jackson.core</shadedPattern>
                </relocation>
                <relocation><pattern>com.zaxxer.hikari</pattern><shadedPattern>${bundled}.com.zaxxer.hikari</shadedPattern></relocation>
                <relocation><pattern>org.slf4j</pattern><shadedPattern>${bundled}.org.slf4j</shadedPattern></relocation>
              </relocations>
              <filters>
                <filter>
                  <artifact>*:*</artifact>
                  <excludes>
                    <exclude>**/module-info.class</exclude>
                    <exclude>META-INF/maven/**</exclude>
                    <exclude>META-INF/native-image/**</exclude>
                    <exclude>META-INF/services/reactor.*</exclude>
                    <exclude>META-INF/INDEX.LIST</exclude>
                    <exclude>META-INF/io.netty.versions.properties</exclude>
                  </excludes>
                </filter>
                <filter>
                  <!-- It has Granary's licence. The file of this name must remain that of SLF4J. -->
                  <artifact>commons-codec:commons-codec</artifact>
                  <excludes><exclude>META-INF/LICENSE.txt</exclude></excludes>
                </filter>
                <filter>
                  <!-- It has Granary's licence. The classes for newer JVMs only parse numbers, and the node only writes JSON. -->
                  <artifact>com.fasterxml.jackson.core:jackson-core</artifact>
                  <excludes>
                    <exclude>META-INF/LICENSE</exclude>
                    <exclude>META-INF/versions/**</exclude>
                  </excludes>
                </filter>
                <filter>
                  <!-- Only the native libraries for Granary's platforms, whose names have the version. -->
                  <artifact>com.github.luben:zstd-jni</artifact>
                  <includes>
                    <include>linux/amd64/**</include>
                    <include>linux/aarch64/**</include>
                    <include>darwin/**</include>
                  </includes>
                </filter>
                <filter>
                  <artifact>at.yawk.lz4:lz4-java</artifact>
                  <includes>
                    <include>net/jpountz/util/linux/amd64/**</include>
                    <include>net/jpountz/util/linux/aarch64/**</include>
                    <include>net/jpountz/util/darwin/**</include>
                  </includes>
                </filter>
              </filters>
              <transformers>
                <transformer implementation="org.apache.maven.plugins.shade.resource.ServicesResourceTransformer"/>
                <!-- Keeps the manifest of this module, with its name. -->
                <transformer implementation="org.apache.maven.plugins.shade.resource.ManifestResourceTransformer"/>
              </transformers>
            </configuration>
          </execution>
        </executions>
      </plugin>
    </plugins>
  </build>

  <profiles>
    <profile>
      <!-- The tiers of tests, and the simulator; a build without tests has no such jars. -->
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
        <dependency>
          <groupId>io.granary</groupId>
          <artifactId>node</artifactId>
          <version>${project.version}</version>
          <type>test-jar</type>
          <scope>test</scope>
        </dependency>
      </dependencies>
    </profile>
  </profiles>
</project>
