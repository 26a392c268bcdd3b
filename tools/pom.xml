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
  <artifactId>tools</artifactId>
  <name>Granary tools</name>
  <description>The admin CLI, checkers and benchmarks</description>

  <properties>
    <granary.dist>${maven.multiModuleProjectDirectory}/target/dist</granary.dist>
    <skipPackages>false</skipPackages>
  </properties>

  <dependencies>
    <dependency>
      <groupId>io.granary</groupId>
      <artifactId>node</artifactId>
    </dependency>
    <dependency>
      <!-- Of the servers in the distribution. -->
      <groupId>ch.qos.logback</groupId>
      <artifactId>logback-classic</artifactId>
      <scope>runtime</scope>
    </dependency>
    <dependency>
      <groupId>com.google.guava</groupId>
      <artifactId>guava</artifactId>
    </dependency>
    <dependency>
      <groupId>info.picocli</groupId>
      <artifactId>picocli</artifactId>
    </dependency>
    <dependency>
      <groupId>com.fasterxml.jackson.core</groupId>
      <artifactId>jackson-databind</artifactId>
    </dependency>
    <dependency>
      <!-- The charts of the dashboard's page. -->
      <groupId>org.webjars.npm</groupId>
      <artifactId>uplot</artifactId>
      <scope>runtime</scope>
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
      <!-- The types of the objects in deploy/kubernetes. -->
      <groupId>io.fabric8</groupId>
      <artifactId>kubernetes-model-apps</artifactId>
      <scope>test</scope>
    </dependency>
    <dependency>
      <groupId>io.fabric8</groupId>
      <artifactId>kubernetes-model-batch</artifactId>
      <scope>test</scope>
    </dependency>
    <dependency>
      <groupId>io.fabric8</groupId>
      <artifactId>kubernetes-model-policy</artifactId>
      <scope>test</scope>
    </dependency>
    <dependency>
      <groupId>org.yaml</groupId>
      <artifactId>snakeyaml</artifactId>
      <scope>test</scope>
    </dependency>
    <dependency>
      <groupId>org.testcontainers</groupId>
      <artifactId>testcontainers</artifactId>
      <scope>test</scope>
    </dependency>
    <dependency>
      <groupId>org.seleniumhq.selenium</groupId>
      <artifactId>selenium-chrome-driver</artifactId>
      <scope>test</scope>
    </dependency>
  </dependencies>

  <build>
    <plugins>
      <plugin>
        <artifactId>maven-surefire-plugin</artifactId>
        <executions>
          <execution>
            <!-- The tests run after the packaging, because they start the distribution. -->
            <id>default-test</id>
            <phase>integration-test</phase>
            <configuration>
              <forkCount>${granary.test.tools-forks}</forkCount>
              <groups>(${granary.tags}) &amp; !containers</groups>
              <systemPropertyVariables><granary.dist>${granary.dist}</granary.dist></systemPropertyVariables>
            </configuration>
          </execution>
          <execution>
            <!-- Linux may give all containers together the same share of the cores as a single node of "granary up", which has its own
                 session. Beside other tests, six containers would need minutes to start. So they run alone.
                 The variables are for Testcontainers: no containers of its own, which would have to be pulled, and localhost even where
                 this is a container. -->
            <id>containers</id>
            <phase>integration-test</phase>
            <goals><goal>test</goal></goals>
            <configuration>
              <skip>${granary.test.verify-only}</skip>
              <forkCount>1</forkCount>
              <includes><include>**/docker/*Test.java</include></includes>
              <groups>(${granary.tags}) &amp; containers</groups>
              <environmentVariables>
                <TESTCONTAINERS_RYUK_DISABLED>true</TESTCONTAINERS_RYUK_DISABLED>
                <TESTCONTAINERS_CHECKS_DISABLE>true</TESTCONTAINERS_CHECKS_DISABLE>
                <TESTCONTAINERS_HOST_OVERRIDE>localhost</TESTCONTAINERS_HOST_OVERRIDE>
              </environmentVariables>
            </configuration>
          </execution>
        </executions>
      </plugin>
      <plugin>
        <!-- New files, never overwritten ones: a node may be running from the last distribution. -->
        <groupId>org.apache.maven.plugins</groupId>
        <artifactId>maven-clean-plugin</artifactId>
        <executions>
          <execution>
            <id>remove-last-distribution</id>
            <phase>prepare-package</phase>
            <goals><goal>clean</goal></goals>
            <configuration>
              <excludeDefaultDirectories>true</excludeDefaultDirectories>
              <filesets><fileset><directory>${granary.dist}</directory></fileset></filesets>
            </configuration>
          </execution>
        </executions>
      </plugin>
      <plugin>
        <groupId>org.apache.maven.plugins</groupId>
        <artifactId>maven-assembly-plugin</artifactId>
        <executions>
          <execution>
            <id>lay-out-distribution</id>
            <phase>package</phase>
            <goals><goal>single</goal></goals>
            <configuration>
              <descriptors><descriptor>src/assembly/dist.xml</descriptor></descriptors>
              <outputDirectory>${maven.multiModuleProjectDirectory}/target</outputDirectory>
              <finalName>dist</finalName>
              <appendAssemblyId>false</appendAssemblyId>
              <attach>false</attach>
            </configuration>
          </execution>
        </executions>
      </plugin>
      <plugin>
        <!-- The distribution consists of this module and its dependencies. Maven skips this goal when it runs offline. -->
        <groupId>org.cyclonedx</groupId>
        <artifactId>cyclonedx-maven-plugin</artifactId>
        <version>2.9.3</version>
        <executions>
          <execution>
            <id>add-sbom</id>
            <phase>${granary.full-build}</phase>
            <goals><goal>makeBom</goal></goals>
            <configuration>
              <projectType>application</projectType>
              <includeProvidedScope>false</includeProvidedScope>
              <outputFormat>json</outputFormat>
              <outputDirectory>${granary.dist}</outputDirectory>
              <outputName>granary.cdx</outputName>
              <skipAttach>true</skipAttach>
            </configuration>
          </execution>
        </executions>
      </plugin>
      <plugin>
        <groupId>org.codehaus.mojo</groupId>
        <artifactId>exec-maven-plugin</artifactId>
        <executions>
          <execution>
            <!-- The launchers build again if a source is newer than this file. -->
            <id>mark-as-built</id>
            <phase>package</phase>
            <goals><goal>exec</goal></goals>
            <configuration>
              <executable>touch</executable>
              <arguments><argument>${granary.dist}/lib/built</argument></arguments>
            </configuration>
          </execution>
          <execution>
            <id>add-runtime</id>
            <phase>${granary.full-build}</phase>
            <goals><goal>exec</goal></goals>
            <configuration>
              <executable>${maven.multiModuleProjectDirectory}/packages/runtime</executable>
              <arguments><argument>${granary.dist}</argument></arguments>
            </configuration>
          </execution>
          <execution>
            <!-- Starts the distribution once, and leaves the AOT caches in its lib folder. -->
            <id>rehearse</id>
            <phase>${granary.full-build}</phase>
            <goals><goal>exec</goal></goals>
            <configuration>
              <!-- Not "java": if Maven itself runs on Java 25, that would be the program on the PATH, which may be older or missing. -->
              <executable>sh</executable>
              <arguments>
                <argument>-c</argument>
                <argument>exec "$("$0")/bin/java" "$@"</argument>
                <argument>${maven.multiModuleProjectDirectory}/bin/jdk25</argument>
                <argument>-XX:+UseSerialGC</argument>
                <argument>-XX:TieredStopAtLevel=1</argument>
                <argument>-cp</argument>
                <argument>${granary.dist}/lib/*${path.separator}${granary.dist}/lib/tools/*</argument>
                <argument>io.granary.tools.aot.AotTraining</argument>
                <argument>${granary.dist}</argument>
              </arguments>
            </configuration>
          </execution>
          <execution>
            <id>pack</id>
            <phase>${granary.full-build}</phase>
            <goals><goal>exec</goal></goals>
            <configuration>
              <skip>${skipPackages}</skip>
              <executable>${maven.multiModuleProjectDirectory}/packages/make</executable>
              <arguments><argument>${project.version}</argument></arguments>
            </configuration>
          </execution>
        </executions>
      </plugin>
    </plugins>
  </build>

  <profiles>
    <profile>
      <!-- Sample values and random steps, which a backup has to survive; a build without tests has no such jars. -->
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
