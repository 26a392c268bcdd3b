<?xml version="1.0" encoding="UTF-8"?>
<project xmlns="http://maven.apache.org/POM/4.0.0"
         xmlns:xsi="http://www.w3.org/2001/XMLSchema-instance"
         xsi:schemaLocation="http://maven.apache.org/POM/4.0.0 http://maven.apache.org/xsd/maven-4.0.0.xsd"
         child.project.url.inherit.append.path="false">
  <modelVersion>4.0.0</modelVersion>

  <groupId>io.granary</groupId>
  <artifactId>granary</artifactId>
  <version>0.8.0</version>
  <packaging>pom</packaging>

  <name>Granary</name>
  <description>A Redis Cluster in Java on Netty</description>
  <url>${granary.address}</url>
  <licenses>
    <license>
      <name>Apache-2.0</name>
      <url>https://www.apache.org/licenses/LICENSE-2.0.txt</url>
    </license>
  </licenses>
  <developers>
    <developer>
      <name>The developers of Granary</name>
    </developer>
  </developers>
  <scm child.scm.url.inherit.append.path="false" child.scm.connection.inherit.append.path="false"
       child.scm.developerConnection.inherit.append.path="false">
    <url>${granary.address}</url>
    <connection>scm:git:${granary.address}</connection>
    <developerConnection>scm:git:${granary.address}</developerConnection>
  </scm>

  <!-- The arrows: {tools, testing} -> node -> persistence -> modules -> slots -> resp, node -> gossip -> slots,
       and node -> {lua, sources}. -->
  <modules>
    <module>resp</module>
    <module>slots</module>
    <module>modules</module>
    <module>lua</module>
    <module>gossip</module>
    <module>persistence</module>
    <module>sources</module>
    <module>node</module>
    <module>tools</module>
    <module>testing</module>
  </modules>

  <properties>
    <!-- The public address of the sources. Set it before the first release, which Maven Central refuses without one. -->
    <granary.address>unpublished</granary.address>

    <maven.compiler.release>25</maven.compiler.release>
    <project.build.sourceEncoding>UTF-8</project.build.sourceEncoding>
    <project.build.outputTimestamp>2026-01-01T00:00:00Z</project.build.outputTimestamp>

    <netty.version>4.2.22.Final</netty.version>
    <jackson.version>2.23.1</jackson.version>
    <jackson3.version>3.3.1</jackson3.version>
    <re2j.version>1.9</re2j.version>
    <snowball.version>1.3.0.581.1</snowball.version>
    <commons-codec.version>1.23.0</commons-codec.version>
    <spring-data-redis.version>4.2.1</spring-data-redis.version>
    <guava.version>33.8.0-jre</guava.version>
    <picocli.version>4.7.7</picocli.version>
    <slf4j.version>2.0.20</slf4j.version>
    <logback.version>1.6.10</logback.version>
    <hikaricp.version>7.1.0</hikaricp.version>
    <!-- Granary calls C functions in the native libraries of these two: compare their signatures when you update them. -->
    <zstd-jni.version>1.6.0-3</zstd-jni.version>
    <lz4-java.version>1.17.1</lz4-java.version>
    <uplot.version>1.6.30</uplot.version>

    <junit.version>6.1.3</junit.version>
    <assertj.version>3.27.7</assertj.version>
    <awaitility.version>4.4.1</awaitility.version>
    <archunit.version>1.5.1</archunit.version>
    <jedis.version>8.0.2</jedis.version>
    <kubernetes-model.version>8.0.0</kubernetes-model.version>
    <snakeyaml.version>2.7</snakeyaml.version>
    <postgresql.version>42.7.15</postgresql.version>
    <mariadb-client.version>4.0.0</mariadb-client.version>
    <mysql-connector.version>26.10.0</mysql-connector.version>
    <testcontainers.version>2.0.5</testcontainers.version>
    <lettuce.version>7.9.0.RELEASE</lettuce.version>
    <selenium.version>4.55.0</selenium.version>
    <redisson.version>4.8.0</redisson.version>
    <spring-boot.version>4.2.1</spring-boot.version>
    <spring.version>7.1.1</spring.version>
    <spring-session.version>4.2.0</spring-session.version>

    <jspecify.version>1.0.1</jspecify.version>
    <errorprone.version>2.54.0</errorprone.version>
    <nullaway.version>0.14.4</nullaway.version>

    <!-- What every JVM that runs Granary code is started with; the launchers in bin/ pass the same. -->
    <granary.jvm>-XX:+UseCompactObjectHeaders --enable-native-access=ALL-UNNAMED --sun-misc-unsafe-memory-access=allow -Dio.netty.tryReflectionSetAccessible=true -Dio.netty.jfr.enabled=false --add-opens=java.base/java.nio=ALL-UNNAMED --add-exports=java.base/jdk.internal.vm=ALL-UNNAMED</granary.jvm>
    <!-- The phase that adds the SBOM, a runtime and the AOT caches to target/dist, and makes the packages. Profiles turn it on. -->
    <granary.full-build>none</granary.full-build>
    <!-- The profile "coverage" sets this during the build. -->
    <granary.test.agent/>
    <granary.test.heap>1g</granary.test.heap>
    <!-- Huge pages for the heap and the code, where the system has them. With the first compiler alone, code would get only 48 MB. -->
    <granary.test.memory>-XX:+IgnoreUnrecognizedVMOptions -XX:+UseTransparentHugePages -Xlog:pagesize=off -XX:ReservedCodeCacheSize=240m</granary.test.memory>
    <!-- The JVMs for the tests of a module. Each further JVM compiles the same code again, and warms up its own simulator. -->
    <granary.test.forks>1</granary.test.forks>
    <granary.test.node-forks>2</granary.test.node-forks>
    <granary.test.tools-forks>2</granary.test.tools-forks>
    <!-- Skips the runs of Surefire that have no test in the tier verify. Each would search for seconds. -->
    <granary.test.verify-only>true</granary.test.verify-only>
    <!-- These packages of tools have no test in the tier verify, which therefore compiles only those of their classes that others use. -->
    <granary.test.slow-packages>following|kubernetes|monitoring|operator|sites|surplus|trial</granary.test.slow-packages>
    <!-- In verify, most code runs for a moment. The second compiler would take longer to compile it than it saves. -->
    <granary.test.options>-XX:TieredStopAtLevel=1</granary.test.options>
    <!-- For long calculations without shared state: three test classes at a time in one JVM, which compiles their code once. -->
    <granary.test.one-jvm>-Djunit.jupiter.execution.parallel.enabled=true -Djunit.jupiter.execution.parallel.mode.classes.default=concurrent -Djunit.jupiter.execution.parallel.config.strategy=fixed -Djunit.jupiter.execution.parallel.config.fixed.parallelism=3 @../.mvn/fast-c2.args</granary.test.one-jvm>
    <granary.test.one-heap>3g</granary.test.one-heap>
    <!-- The tier of the tests, and their tags. The profiles "system" and "soak" choose the other tiers. -->
    <granary.tier>verify</granary.tier>
    <granary.tags>!system &amp; !soak &amp; !checks</granary.tags>
    <granary.seed>1</granary.seed>
    <!-- JUnit interrupts a test after this time, unless the test has its own @Timeout. tools/test reads the first such line. -->
    <granary.test.timeout>10m</granary.test.timeout>
    <!-- For a test that an interrupt does not end: the seconds for all tests of one JVM, or 0 for no limit. -->
    <granary.test.jvm-seconds>3600</granary.test.jvm-seconds>
  </properties>

  <dependencyManagement>
    <dependencies>
      <dependency>
        <groupId>io.netty</groupId>
        <artifactId>netty-bom</artifactId>
        <version>${netty.version}</version>
        <type>pom</type>
        <scope>import</scope>
      </dependency>
      <dependency>
        <groupId>org.junit</groupId>
        <artifactId>junit-bom</artifactId>
        <version>${junit.version}</version>
        <type>pom</type>
        <scope>import</scope>
      </dependency>
      <dependency>
        <groupId>io.granary</groupId>
        <artifactId>resp</artifactId>
        <version>${project.version}</version>
      </dependency>
      <dependency>
        <groupId>io.granary</groupId>
        <artifactId>slots</artifactId>
        <version>${project.version}</version>
      </dependency>
      <dependency>
        <groupId>io.granary</groupId>
        <artifactId>modules</artifactId>
        <version>${project.version}</version>
      </dependency>
      <dependency>
        <groupId>io.granary</groupId>
        <artifactId>lua</artifactId>
        <version>${project.version}</version>
      </dependency>
      <dependency>
        <groupId>io.granary</groupId>
        <artifactId>gossip</artifactId>
        <version>${project.version}</version>
      </dependency>
      <dependency>
        <groupId>io.granary</groupId>
        <artifactId>persistence</artifactId>
        <version>${project.version}</version>
      </dependency>
      <dependency>
        <groupId>io.granary</groupId>
        <artifactId>sources</artifactId>
        <version>${project.version}</version>
      </dependency>
      <dependency>
        <groupId>io.granary</groupId>
        <artifactId>node</artifactId>
        <version>${project.version}</version>
      </dependency>
      <dependency>
        <!-- Regular expressions that take linear time, with the syntax of Redis's JSON module. -->
        <groupId>com.google.re2j</groupId>
        <artifactId>re2j</artifactId>
        <version>${re2j.version}</version>
        <!-- Annotations that only the compiler reads. -->
        <exclusions>
          <exclusion><groupId>org.jspecify</groupId><artifactId>jspecify</artifactId></exclusion>
        </exclusions>
      </dependency>
      <dependency>
        <groupId>com.github.luben</groupId>
        <artifactId>zstd-jni</artifactId>
        <version>${zstd-jni.version}</version>
      </dependency>
      <dependency>
        <groupId>at.yawk.lz4</groupId>
        <artifactId>lz4-java</artifactId>
        <version>${lz4-java.version}</version>
      </dependency>
      <dependency>
        <!-- Stems of words. The algorithms of Snowball are complete, so its age does no harm. -->
        <groupId>com.github.rholder</groupId>
        <artifactId>snowball-stemmer</artifactId>
        <version>${snowball.version}</version>
      </dependency>
      <dependency>
        <!-- Phonetic codes of words. -->
        <groupId>commons-codec</groupId>
        <artifactId>commons-codec</artifactId>
        <version>${commons-codec.version}</version>
      </dependency>
      <dependency>
        <groupId>io.netty</groupId>
        <artifactId>netty-all</artifactId>
        <version>${netty.version}</version>
        <!-- What a Redis server never speaks: kept out so that the distribution stays small. -->
        <exclusions>
          <exclusion><groupId>io.netty</groupId><artifactId>netty-codec</artifactId></exclusion>
          <exclusion><groupId>io.netty</groupId><artifactId>netty-codec-base</artifactId></exclusion>
          <exclusion><groupId>io.netty</groupId><artifactId>netty-codec-classes-quic</artifactId></exclusion>
          <exclusion><groupId>io.netty</groupId><artifactId>netty-codec-native-quic</artifactId></exclusion>
          <exclusion><groupId>io.netty</groupId><artifactId>netty-codec-compression</artifactId></exclusion>
          <exclusion><groupId>io.netty</groupId><artifactId>netty-codec-dns</artifactId></exclusion>
          <exclusion><groupId>io.netty</groupId><artifactId>netty-codec-haproxy</artifactId></exclusion>
          <exclusion><groupId>io.netty</groupId><artifactId>netty-codec-http</artifactId></exclusion>
          <exclusion><groupId>io.netty</groupId><artifactId>netty-codec-http2</artifactId></exclusion>
          <exclusion><groupId>io.netty</groupId><artifactId>netty-codec-http3</artifactId></exclusion>
          <exclusion><groupId>io.netty</groupId><artifactId>netty-codec-marshalling</artifactId></exclusion>
          <exclusion><groupId>io.netty</groupId><artifactId>netty-codec-memcache</artifactId></exclusion>
          <exclusion><groupId>io.netty</groupId><artifactId>netty-codec-mqtt</artifactId></exclusion>
          <exclusion><groupId>io.netty</groupId><artifactId>netty-codec-protobuf</artifactId></exclusion>
          <exclusion><groupId>io.netty</groupId><artifactId>netty-codec-redis</artifactId></exclusion>
          <exclusion><groupId>io.netty</groupId><artifactId>netty-codec-smtp</artifactId></exclusion>
          <exclusion><groupId>io.netty</groupId><artifactId>netty-codec-socks</artifactId></exclusion>
          <exclusion><groupId>io.netty</groupId><artifactId>netty-codec-stomp</artifactId></exclusion>
          <exclusion><groupId>io.netty</groupId><artifactId>netty-codec-xml</artifactId></exclusion>
          <exclusion><groupId>io.netty</groupId><artifactId>netty-handler</artifactId></exclusion>
          <exclusion><groupId>io.netty</groupId><artifactId>netty-handler-proxy</artifactId></exclusion>
          <exclusion><groupId>io.netty</groupId><artifactId>netty-handler-ssl-ocsp</artifactId></exclusion>
          <exclusion><groupId>io.netty</groupId><artifactId>netty-resolver-dns</artifactId></exclusion>
          <exclusion><groupId>io.netty</groupId><artifactId>netty-resolver-dns-classes-macos</artifactId></exclusion>
          <exclusion><groupId>io.netty</groupId><artifactId>netty-resolver-dns-native-macos</artifactId></exclusion>
          <exclusion><groupId>io.netty</groupId><artifactId>netty-transport-classes-io_uring</artifactId></exclusion>
          <exclusion><groupId>io.netty</groupId><artifactId>netty-transport-native-io_uring</artifactId></exclusion>
          <exclusion><groupId>io.netty</groupId><artifactId>netty-transport-rxtx</artifactId></exclusion>
          <exclusion><groupId>io.netty</groupId><artifactId>netty-transport-sctp</artifactId></exclusion>
          <exclusion><groupId>io.netty</groupId><artifactId>netty-transport-udt</artifactId></exclusion>
        </exclusions>
      </dependency>
      <dependency>
        <groupId>io.netty</groupId>
        <artifactId>netty-codec-http</artifactId>
        <version>${netty.version}</version>
        <!-- For /metrics, which is neither compressed nor upgraded to anything. -->
        <exclusions>
          <exclusion><groupId>io.netty</groupId><artifactId>netty-codec-compression</artifactId></exclusion>
          <exclusion><groupId>io.netty</groupId><artifactId>netty-handler</artifactId></exclusion>
        </exclusions>
      </dependency>
      <dependency>
        <groupId>com.fasterxml.jackson.core</groupId>
        <artifactId>jackson-databind</artifactId>
        <version>${jackson.version}</version>
      </dependency>
      <dependency>
        <groupId>com.google.guava</groupId>
        <artifactId>guava</artifactId>
        <version>${guava.version}</version>
        <!-- Annotations that only the compiler reads, and an empty jar. -->
        <exclusions>
          <exclusion><groupId>com.google.errorprone</groupId><artifactId>error_prone_annotations</artifactId></exclusion>
          <exclusion><groupId>com.google.guava</groupId><artifactId>listenablefuture</artifactId></exclusion>
          <exclusion><groupId>com.google.j2objc</groupId><artifactId>j2objc-annotations</artifactId></exclusion>
          <exclusion><groupId>org.jspecify</groupId><artifactId>jspecify</artifactId></exclusion>
        </exclusions>
      </dependency>
      <dependency>
        <groupId>info.picocli</groupId>
        <artifactId>picocli</artifactId>
        <version>${picocli.version}</version>
      </dependency>
      <dependency>
        <groupId>org.slf4j</groupId>
        <artifactId>slf4j-api</artifactId>
        <version>${slf4j.version}</version>
      </dependency>
      <dependency>
        <groupId>ch.qos.logback</groupId>
        <artifactId>logback-classic</artifactId>
        <version>${logback.version}</version>
      </dependency>
      <dependency>
        <groupId>com.zaxxer</groupId>
        <artifactId>HikariCP</artifactId>
        <version>${hikaricp.version}</version>
      </dependency>
      <dependency>
        <groupId>org.postgresql</groupId>
        <artifactId>postgresql</artifactId>
        <version>${postgresql.version}</version>
      </dependency>
      <dependency>
        <groupId>org.mariadb.jdbc</groupId>
        <artifactId>mariadb-java-client</artifactId>
        <version>${mariadb-client.version}</version>
        <exclusions>
          <exclusion>
            <groupId>*</groupId>
            <artifactId>*</artifactId>
          </exclusion>
        </exclusions>
      </dependency>
      <!-- Its licence does not allow shipping it with Granary: only tests may use it. -->
      <dependency>
        <groupId>com.mysql</groupId>
        <artifactId>mysql-connector-j</artifactId>
        <version>${mysql-connector.version}</version>
        <scope>test</scope>
        <exclusions>
          <exclusion>
            <groupId>*</groupId>
            <artifactId>*</artifactId>
          </exclusion>
        </exclusions>
      </dependency>
      <dependency>
        <groupId>org.webjars.npm</groupId>
        <artifactId>uplot</artifactId>
        <version>${uplot.version}</version>
      </dependency>
      <dependency>
        <groupId>com.google.errorprone</groupId>
        <artifactId>error_prone_annotations</artifactId>
        <version>${errorprone.version}</version>
      </dependency>
      <dependency>
        <groupId>org.jspecify</groupId>
        <artifactId>jspecify</artifactId>
        <version>${jspecify.version}</version>
      </dependency>
      <dependency>
        <groupId>org.assertj</groupId>
        <artifactId>assertj-core</artifactId>
        <version>${assertj.version}</version>
      </dependency>
      <dependency>
        <groupId>org.awaitility</groupId>
        <artifactId>awaitility</artifactId>
        <version>${awaitility.version}</version>
      </dependency>
      <dependency>
        <groupId>com.tngtech.archunit</groupId>
        <artifactId>archunit</artifactId>
        <version>${archunit.version}</version>
      </dependency>
      <dependency>
        <groupId>redis.clients</groupId>
        <artifactId>jedis</artifactId>
        <version>${jedis.version}</version>
      </dependency>
      <dependency>
        <groupId>io.fabric8</groupId>
        <artifactId>kubernetes-model-apps</artifactId>
        <version>${kubernetes-model.version}</version>
      </dependency>
      <dependency>
        <groupId>io.fabric8</groupId>
        <artifactId>kubernetes-model-batch</artifactId>
        <version>${kubernetes-model.version}</version>
      </dependency>
      <dependency>
        <groupId>io.fabric8</groupId>
        <artifactId>kubernetes-model-policy</artifactId>
        <version>${kubernetes-model.version}</version>
      </dependency>
      <dependency>
        <groupId>org.yaml</groupId>
        <artifactId>snakeyaml</artifactId>
        <version>${snakeyaml.version}</version>
      </dependency>
      <dependency>
        <groupId>org.testcontainers</groupId>
        <artifactId>testcontainers</artifactId>
        <version>${testcontainers.version}</version>
      </dependency>
      <dependency>
        <groupId>io.lettuce</groupId>
        <artifactId>lettuce-core</artifactId>
        <version>${lettuce.version}</version>
      </dependency>
      <dependency>
        <groupId>org.springframework.data</groupId>
        <artifactId>spring-data-redis</artifactId>
        <version>${spring-data-redis.version}</version>
      </dependency>
      <dependency>
        <groupId>tools.jackson.core</groupId>
        <artifactId>jackson-databind</artifactId>
        <version>${jackson3.version}</version>
      </dependency>
      <dependency>
        <groupId>org.seleniumhq.selenium</groupId>
        <artifactId>selenium-chrome-driver</artifactId>
        <version>${selenium.version}</version>
        <exclusions>
          <!-- It downloads browsers and drivers. Tests use the installed ones. -->
          <exclusion><groupId>org.seleniumhq.selenium</groupId><artifactId>selenium-manager</artifactId></exclusion>
        </exclusions>
      </dependency>
    </dependencies>
  </dependencyManagement>

  <!-- Every module is checked and tested in the same way. -->
  <dependencies>
    <dependency>
      <!-- @Nullable, for NullAway. No JVM needs the class, so it is not shipped. -->
      <groupId>org.jspecify</groupId>
      <artifactId>jspecify</artifactId>
      <scope>provided</scope>
    </dependency>
    <dependency>
      <groupId>org.junit.jupiter</groupId>
      <artifactId>junit-jupiter</artifactId>
      <scope>test</scope>
    </dependency>
    <dependency>
      <groupId>org.assertj</groupId>
      <artifactId>assertj-core</artifactId>
      <scope>test</scope>
    </dependency>
  </dependencies>

  <build>
    <resources>
      <resource><directory>src/main/resources</directory></resource>
      <resource>
        <directory>${maven.multiModuleProjectDirectory}</directory>
        <includes><include>LICENSE</include></includes>
        <targetPath>META-INF</targetPath>
      </resource>
    </resources>
    <pluginManagement>
      <plugins>
        <plugin>
          <groupId>org.apache.maven.plugins</groupId>
          <artifactId>maven-clean-plugin</artifactId>
          <version>3.5.0</version>
        </plugin>
        <plugin>
          <groupId>org.apache.maven.plugins</groupId>
          <artifactId>maven-resources-plugin</artifactId>
          <version>3.5.0</version>
        </plugin>
        <plugin>
          <groupId>org.apache.maven.plugins</groupId>
          <artifactId>maven-install-plugin</artifactId>
          <version>3.2.0</version>
        </plugin>
        <plugin>
          <groupId>org.apache.maven.plugins</groupId>
          <artifactId>maven-deploy-plugin</artifactId>
          <version>3.2.0</version>
        </plugin>
        <plugin>
          <groupId>org.apache.maven.plugins</groupId>
          <artifactId>maven-compiler-plugin</artifactId>
          <version>3.16.0</version>
          <configuration>
            <!-- The names of local variables would make the jars, the AOT cache and so the image larger. -->
            <debuglevel>lines,source</debuglevel>
            <!-- All warnings but three: no processor is run whose claims could be checked; class files of dependencies
                 name annotations that are not shipped; and native memory is this server's business (every JVM that
                 runs it is told so, see granary.jvm). -->
            <compilerArgs>
              <arg>-Xlint:all,-processing,-classfile,-restricted</arg>
              <arg>-Werror</arg>
              <!-- If Maven runs on an older Java, each module gets a new javac. -->
              <arg>-J-XX:TieredStopAtLevel=1</arg>
              <arg>-J-XX:+UseSerialGC</arg>
              <!-- Most of what javac and its checks allocate is garbage at once. A small heap would cost a fifth of the time. -->
              <arg>-J-Xms1g</arg>
              <arg>-J-Xmn700m</arg>
              <arg>-J-Xmx3g</arg>
            </compilerArgs>
          </configuration>
        </plugin>
        <plugin>
          <groupId>org.apache.maven.plugins</groupId>
          <artifactId>maven-surefire-plugin</artifactId>
          <version>3.7.0</version>
          <configuration>
            <argLine>@{granary.test.agent} ${granary.jvm} ${granary.test.options} ${granary.test.memory} -XX:+UseSerialGC -Xmx${granary.test.heap}</argLine>
            <forkCount>${granary.test.forks}</forkCount>
            <groups>(${granary.tags}) &amp; !optimized</groups>
            <systemPropertyVariables>
              <granary.tier>${granary.tier}</granary.tier>
              <granary.seed>${granary.seed}</granary.seed>
              <junit.jupiter.execution.timeout.default>${granary.test.timeout}</junit.jupiter.execution.timeout.default>
              <junit.jupiter.execution.timeout.threaddump.enabled>true</junit.jupiter.execution.timeout.threaddump.enabled>
            </systemPropertyVariables>
            <!-- Tests start hundreds of processes, and each rehearsal takes a core for seconds. -->
            <environmentVariables><GRANARY_REHEARSAL>no</GRANARY_REHEARSAL></environmentVariables>
            <forkedProcessTimeoutInSeconds>${granary.test.jvm-seconds}</forkedProcessTimeoutInSeconds>
            <trimStackTrace>false</trimStackTrace>
            <runOrder>alphabetical</runOrder>
          </configuration>
        </plugin>
        <plugin>
          <groupId>org.apache.maven.plugins</groupId>
          <artifactId>maven-jar-plugin</artifactId>
          <version>3.5.1</version>
          <configuration>
            <archive>
              <addMavenDescriptor>false</addMavenDescriptor>
              <!-- They name the Java that runs Maven, so the jars would differ between machines. -->
              <manifest><addDefaultEntries>false</addDefaultEntries></manifest>
            </archive>
          </configuration>
          <executions>
            <execution>
              <!-- Not for the jars of tests, which have the same packages. -->
              <id>default-jar</id>
              <configuration>
                <archive>
                  <manifestEntries><Automatic-Module-Name>io.granary.${project.artifactId}</Automatic-Module-Name></manifestEntries>
                </archive>
              </configuration>
            </execution>
          </executions>
        </plugin>
        <plugin>
          <groupId>org.apache.maven.plugins</groupId>
          <artifactId>maven-site-plugin</artifactId>
          <version>3.22.0</version>
        </plugin>
        <plugin>
          <groupId>org.apache.maven.plugins</groupId>
          <artifactId>maven-assembly-plugin</artifactId>
          <version>3.8.0</version>
        </plugin>
        <plugin>
          <groupId>org.apache.maven.plugins</groupId>
          <artifactId>maven-shade-plugin</artifactId>
          <version>3.6.2</version>
        </plugin>
        <plugin>
          <groupId>org.codehaus.mojo</groupId>
          <artifactId>exec-maven-plugin</artifactId>
          <version>3.8.1</version>
        </plugin>
      </plugins>
    </pluginManagement>
    <plugins>
      <plugin>
        <groupId>org.apache.maven.plugins</groupId>
        <artifactId>maven-enforcer-plugin</artifactId>
        <version>3.8.0</version>
        <executions>
          <execution>
            <id>build-rules</id>
            <goals><goal>enforce</goal></goals>
            <configuration>
              <rules>
                <requireMavenVersion><version>[3.10.0,)</version></requireMavenVersion>
                <requirePluginVersions/>
                <banDuplicatePomDependencyVersions/>
                <requireUpperBoundDeps/>
                <bannedDependencies>
                  <excludes>
                    <exclude>com.hazelcast</exclude>
                    <exclude>io.netty:netty-codec-redis</exclude>
                  </excludes>
                </bannedDependencies>
              </rules>
            </configuration>
          </execution>
        </executions>
      </plugin>
      <plugin>
        <!-- Finds a JDK 25 even when Maven itself runs on an older one. -->
        <groupId>org.apache.maven.plugins</groupId>
        <artifactId>maven-toolchains-plugin</artifactId>
        <version>3.3.0</version>
        <executions>
          <execution>
            <goals><goal>select-jdk-toolchain</goal></goals>
            <configuration><version>[25,26)</version></configuration>
          </execution>
        </executions>
      </plugin>
    </plugins>
  </build>

  <profiles>
    <profile>
      <!-- A jar stores the modes of its files, which would otherwise depend on the umask of the checkout and of the build. -->
      <id>file-modes</id>
      <activation>
        <file><exists>src/main/java</exists></file>
      </activation>
      <build>
        <plugins>
          <plugin>
            <groupId>org.codehaus.mojo</groupId>
            <artifactId>exec-maven-plugin</artifactId>
            <executions>
              <execution>
                <id>file-modes</id>
                <phase>prepare-package</phase>
                <goals><goal>exec</goal></goals>
                <configuration>
                  <skip>false</skip>
                  <executable>chmod</executable>
                  <arguments>
                    <argument>-R</argument>
                    <argument>u=rwX,go=rX</argument>
                    <argument>${project.build.outputDirectory}</argument>
                  </arguments>
                </configuration>
              </execution>
            </executions>
          </plugin>
        </plugins>
      </build>
    </profile>
    <profile>
      <!-- ./mvnw package -Pfull -Dmaven.test.skip=true: the build for servers, images and benchmarks. -->
      <id>full</id>
      <properties>
        <granary.full-build>package</granary.full-build>
      </properties>
    </profile>
    <profile>
      <!-- ./mvnw verify -Psystem: real clusters under faults, and other programs. .ci/install installs them. -->
      <id>system</id>
      <properties>
        <granary.full-build>package</granary.full-build>
        <!-- Many of these tests wait for sockets and timeouts. -->
        <granary.test.node-forks>4</granary.test.node-forks>
        <granary.test.tools-forks>3</granary.test.tools-forks>
        <granary.test.options>@../.mvn/fast-c2.args</granary.test.options>
        <granary.test.verify-only>false</granary.test.verify-only>
        <granary.test.slow-packages>none</granary.test.slow-packages>
        <granary.tier>system</granary.tier>
        <granary.tags>(system | either) &amp; !soak</granary.tags>
      </properties>
      <!-- Applications that use the packaged module "testing", each with the library versions of its platform. -->
      <modules>
        <module>testing/applications/spring-boot-3</module>
        <module>testing/applications/spring-boot-4</module>
      </modules>
    </profile>
    <profile>
      <!-- For a complete run of the tier system: one JVM runs all simulated tests of a module, beside the JVMs of its other tests. -->
      <id>one-simulator</id>
      <properties>
        <!-- The simulator always needs a core, and its tests would end last beside three other JVMs. -->
        <granary.test.node-forks>3</granary.test.node-forks>
      </properties>
      <build>
        <plugins>
          <plugin>
            <artifactId>maven-surefire-plugin</artifactId>
            <executions>
              <execution>
                <id>default-test</id>
                <configuration>
                  <includes><include>Test*, *Test, *Tests, *TestCase, AllSimulations</include></includes>
                  <systemPropertyVariables>
                    <granary.suite>io.granary.${project.artifactId}.AllSimulations</granary.suite>
                  </systemPropertyVariables>
                </configuration>
              </execution>
            </executions>
          </plugin>
        </plugins>
      </build>
    </profile>
    <profile>
      <!-- ./mvnw verify -Pchecks: Error Prone checks all classes that .mvn/released.properties does not exempt, and NullAway those of them
           in src/main. A warning fails the build, and so do lines over 140 columns and mixed operators without parentheses. -->
      <id>checks</id>
      <properties>
        <granary.tags>!system &amp; !soak</granary.tags>
        <granary.test.slow-packages>none</granary.test.slow-packages>
        <errorprone>-Xplugin:ErrorProne
          -XepExcludedPaths:.*.java.(?:${released.classes}).java
          -XepOpt:NullAway:AnnotatedPackages=io.granary
          <!-- The Lua interpreter represents nil by null, so any of its values may be null. -->
          -XepOpt:NullAway:UnannotatedSubPackages=io.granary.lua,${released.classes}
          <!-- tools/lint/OperatorPrecedence.java checks this. -->
          -Xep:OperatorPrecedence:OFF
          <!-- Nodes, views and marks are compared by identity. -->
          -Xep:ReferenceEquality:OFF
          <!-- Netty tells the result of a write or a close to the channel's handlers. -->
          -Xep:FutureReturnValueIgnored:OFF
          <!-- Error replies are constants: exceptions without a stack trace. -->
          -Xep:StaticAssignmentOfThrowable:OFF
          <!-- Records carry keys and values as byte arrays; no code compares such records. -->
          -Xep:ArrayRecordComponent:OFF
          <!-- Tables and codes of protocols are indexed by enum constants. -->
          -Xep:EnumOrdinal:OFF
          <!-- Volatile counters have one writer and many readers. -->
          -Xep:NonAtomicVolatileUpdate:OFF
          <!-- An Arena lives as long as the object that owns it, not as long as a block. -->
          -Xep:MustBeClosedChecker:OFF
          <!-- Split texts are lines of protocols, where an empty last field has no meaning. -->
          -Xep:StringSplitter:OFF
          <!-- Expected replies are written with their \r\n. -->
          -Xep:StringConcatToTextBlock:OFF
          <!-- The default charset of Java is UTF-8 since Java 18. -->
          -Xep:DefaultCharset:OFF
          <!-- Tests connect to 127.0.0.1, which has one address. -->
          -Xep:AddressSelection:OFF
          <!-- JUnit passes constants of private enums to test methods. -->
          -Xep:ExposedPrivateType:OFF
          <!-- Threads of a test share a StringBuffer. -->
          -Xep:JdkObsolete:OFF
          <!-- A parameter of type TreeMap says that the order counts. -->
          -Xep:NonApiType:OFF
          <!-- Names are the terms of Redis and Lua, such as Set and yield, and tables begin with a short "of". -->
          -Xep:NamedLikeContextualKeyword:OFF
          -Xep:AvoidCommonTypeNames:OFF
          -Xep:BadImport:OFF
          <!-- A switch of statements is as good as one of expressions. -->
          -Xep:RefactorSwitch:OFF
          -Xep:StatementSwitchToExpressionSwitch:OFF
          <!-- Parsers step over what they have read ahead. -->
          -Xep:IncrementInForLoopAndHeader:OFF
          <!-- A comment may consist of its @param. -->
          -Xep:MissingSummary:OFF
          <!-- These ask for Error Prone's own annotations. -->
          -Xep:AnnotateFormatMethod:OFF
          -Xep:DoNotCallSuggester:OFF
          -Xep:ImmutableEnumChecker:OFF
        </errorprone>
      </properties>
      <build>
        <plugins>
          <plugin>
            <!-- The compiler would not look at the classes that a build without checks has compiled. -->
            <groupId>org.apache.maven.plugins</groupId>
            <artifactId>maven-clean-plugin</artifactId>
            <executions>
              <execution>
                <id>remove-unchecked-classes</id>
                <phase>initialize</phase>
                <goals><goal>clean</goal></goals>
                <configuration>
                  <excludeDefaultDirectories>true</excludeDefaultDirectories>
                  <filesets>
                    <fileset><directory>${project.build.outputDirectory}</directory></fileset>
                    <fileset><directory>${project.build.testOutputDirectory}</directory></fileset>
                  </filesets>
                </configuration>
              </execution>
            </executions>
          </plugin>
          <plugin>
            <groupId>org.codehaus.mojo</groupId>
            <artifactId>properties-maven-plugin</artifactId>
            <version>1.5.0</version>
            <executions>
              <execution>
                <id>released-classes</id>
                <phase>initialize</phase>
                <goals><goal>read-project-properties</goal></goals>
                <configuration>
                  <files><file>${maven.multiModuleProjectDirectory}/.mvn/released.properties</file></files>
                </configuration>
              </execution>
            </executions>
          </plugin>
          <plugin>
            <groupId>org.codehaus.mojo</groupId>
            <artifactId>exec-maven-plugin</artifactId>
            <executions>
              <execution>
                <id>operator-precedence</id>
                <inherited>false</inherited>
                <phase>process-sources</phase>
                <goals><goal>exec</goal></goals>
                <configuration>
                  <executable>sh</executable>
                  <arguments>
                    <argument>-c</argument>
                    <argument>exec "$(bin/jdk25)/bin/java" -XX:TieredStopAtLevel=1 tools/lint/OperatorPrecedence.java "$0"</argument>
                    <argument>${released.classes}|${released.checked-classes}</argument>
                  </arguments>
                </configuration>
              </execution>
            </executions>
          </plugin>
          <plugin>
            <!-- One run for all modules. It parses no Java, so the plugin's own version of Checkstyle is enough. -->
            <groupId>org.apache.maven.plugins</groupId>
            <artifactId>maven-checkstyle-plugin</artifactId>
            <version>3.6.0</version>
            <inherited>false</inherited>
            <executions>
              <execution>
                <id>line-length</id>
                <phase>process-sources</phase>
                <goals><goal>check</goal></goals>
                <configuration>
                  <sourceDirectories><sourceDirectory>${project.basedir}</sourceDirectory></sourceDirectories>
                  <includes>*/src/*/java*/**/*.java</includes>
                  <includeResources>false</includeResources>
                  <includeTestResources>false</includeTestResources>
                  <propertyExpansion>released=${released.classes}</propertyExpansion>
                  <checkstyleRules>
                    <module name="Checker">
                      <module name="BeforeExecutionExclusionFileFilter">
                        <property name="fileNamePattern" value=".java.(?:${released}).java"/>
                      </module>
                      <module name="LineLength"><property name="max" value="140"/></module>
                    </module>
                  </checkstyleRules>
                </configuration>
              </execution>
            </executions>
          </plugin>
          <plugin>
            <groupId>org.apache.maven.plugins</groupId>
            <artifactId>maven-compiler-plugin</artifactId>
            <configuration>
              <proc>none</proc>
              <annotationProcessorPaths>
                <path>
                  <groupId>com.google.errorprone</groupId>
                  <artifactId>error_prone_core</artifactId>
                  <version>${errorprone.version}</version>
                </path>
                <path>
                  <groupId>com.uber.nullaway</groupId>
                  <artifactId>nullaway</artifactId>
                  <version>${nullaway.version}</version>
                </path>
              </annotationProcessorPaths>
              <!-- Error Prone reads the compiler's own trees. .mvn/jvm.config has the same options for the compiler in Maven's JVM. -->
              <compilerArgs combine.children="append">
                <arg>-XDcompilePolicy=simple</arg>
                <arg>--should-stop=ifError=FLOW</arg>
                <arg>-J--add-exports=jdk.compiler/com.sun.tools.javac.api=ALL-UNNAMED</arg>
                <arg>-J--add-exports=jdk.compiler/com.sun.tools.javac.file=ALL-UNNAMED</arg>
                <arg>-J--add-exports=jdk.compiler/com.sun.tools.javac.main=ALL-UNNAMED</arg>
                <arg>-J--add-exports=jdk.compiler/com.sun.tools.javac.model=ALL-UNNAMED</arg>
                <arg>-J--add-exports=jdk.compiler/com.sun.tools.javac.parser=ALL-UNNAMED</arg>
                <arg>-J--add-exports=jdk.compiler/com.sun.tools.javac.processing=ALL-UNNAMED</arg>
                <arg>-J--add-exports=jdk.compiler/com.sun.tools.javac.tree=ALL-UNNAMED</arg>
                <arg>-J--add-exports=jdk.compiler/com.sun.tools.javac.util=ALL-UNNAMED</arg>
                <arg>-J--add-opens=jdk.compiler/com.sun.tools.javac.code=ALL-UNNAMED</arg>
                <arg>-J--add-opens=jdk.compiler/com.sun.tools.javac.comp=ALL-UNNAMED</arg>
              </compilerArgs>
            </configuration>
            <executions>
              <execution>
                <id>default-compile</id>
                <configuration>
                  <compilerArgs combine.children="append"><arg>${errorprone} -Xep:NullAway:ERROR</arg></compilerArgs>
                </configuration>
              </execution>
              <execution>
                <id>default-testCompile</id>
                <configuration>
                  <compilerArgs combine.children="append"><arg>${errorprone} -Xep:NullAway:OFF</arg></compilerArgs>
                </configuration>
              </execution>
            </executions>
          </plugin>
        </plugins>
      </build>
    </profile>
    <profile>
      <!-- ./mvnw -T1 -Prelease -Dmaven.test.skip=true deploy: adds sources and documentation, signs everything with the key of gpg, and uploads it
           to Maven Central with the token of the server "central" in settings.xml. -->
      <id>release</id>
      <build>
        <plugins>
          <plugin>
            <groupId>org.apache.maven.plugins</groupId>
            <artifactId>maven-enforcer-plugin</artifactId>
            <executions>
              <execution>
                <id>public-address</id>
                <goals><goal>enforce</goal></goals>
                <configuration>
                  <rules>
                    <requireProperty>
                      <property>granary.address</property>
                      <regex>https://.+</regex>
                      <regexMessage>Set granary.address in pom.xml to the public address of the sources</regexMessage>
                    </requireProperty>
                  </rules>
                </configuration>
              </execution>
            </executions>
          </plugin>
          <plugin>
            <groupId>org.apache.maven.plugins</groupId>
            <artifactId>maven-source-plugin</artifactId>
            <version>3.5.0</version>
            <executions>
              <execution>
                <id>sources</id>
                <goals><goal>jar-no-fork</goal></goals>
              </execution>
            </executions>
          </plugin>
          <plugin>
            <groupId>org.apache.maven.plugins</groupId>
            <artifactId>maven-javadoc-plugin</artifactId>
            <version>3.12.0</version>
            <executions>
              <execution>
                <id>documentation</id>
                <goals><goal>jar</goal></goals>
                <configuration>
                  <doclint>none</doclint>
                  <!-- Uses the class path. In an automatic module, javadoc fails on a package that has only a package-info.java. -->
                  <legacyMode>true</legacyMode>
                </configuration>
              </execution>
            </executions>
          </plugin>
          <plugin>
            <groupId>org.apache.maven.plugins</groupId>
            <artifactId>maven-gpg-plugin</artifactId>
            <version>3.2.8</version>
            <executions>
              <execution>
                <id>signatures</id>
                <phase>verify</phase>
                <goals><goal>sign</goal></goals>
              </execution>
            </executions>
          </plugin>
          <plugin>
            <groupId>org.sonatype.central</groupId>
            <artifactId>central-publishing-maven-plugin</artifactId>
            <version>0.12.0</version>
            <extensions>true</extensions>
            <configuration>
              <publishingServerId>central</publishingServerId>
            </configuration>
          </plugin>
        </plugins>
      </build>
    </profile>
    <profile>
      <!-- ./mvnw verify -Pcoverage: shows the code that no test runs. A later run with -Pcoverage,system adds its tests to the report. -->
      <id>coverage</id>
      <build>
        <plugins>
          <plugin>
            <groupId>org.jacoco</groupId>
            <artifactId>jacoco-maven-plugin</artifactId>
            <version>0.8.16</version>
            <executions>
              <execution>
                <goals><goal>prepare-agent</goal><goal>report</goal></goals>
                <configuration>
                  <propertyName>granary.test.agent</propertyName>
                  <includes><include>io/granary/**</include></includes>
                </configuration>
              </execution>
            </executions>
          </plugin>
        </plugins>
      </build>
    </profile>
    <profile>
      <!-- With -Dgranary.seeds=N, a test may take any time. -->
      <id>many-seeds</id>
      <activation>
        <property><name>granary.seeds</name></property>
      </activation>
      <properties>
        <granary.test.timeout>365d</granary.test.timeout>
        <granary.test.jvm-seconds>0</granary.test.jvm-seconds>
      </properties>
    </profile>
    <profile>
      <!-- Large data, further stories, and the tests with random input again, with a new seed. Choose a class with -Dtest. -->
      <id>soak</id>
      <properties>
        <granary.test.heap>6g</granary.test.heap>
        <granary.test.node-forks>1</granary.test.node-forks>
        <granary.test.tools-forks>1</granary.test.tools-forks>
        <granary.test.verify-only>false</granary.test.verify-only>
        <granary.test.slow-packages>none</granary.test.slow-packages>
        <granary.test.options>-XX:+TieredCompilation</granary.test.options>
        <granary.test.one-jvm>-XX:+TieredCompilation</granary.test.one-jvm>
        <granary.test.one-heap>6g</granary.test.one-heap>
        <granary.test.timeout>365d</granary.test.timeout>
        <granary.test.jvm-seconds>0</granary.test.jvm-seconds>
        <granary.full-build>package</granary.full-build>
        <granary.tier>soak</granary.tier>
        <granary.tags>soak | seeded | each-server | promise</granary.tags>
        <maven.build.timestamp.format>yyMMddHHmmss</maven.build.timestamp.format>
        <granary.seed>${maven.build.timestamp}</granary.seed>
      </properties>
    </profile>
  </profiles>
</project>
