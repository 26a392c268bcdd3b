package io.granary.node.embedded;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.File;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import javax.xml.parsers.DocumentBuilderFactory;
import javax.xml.parsers.ParserConfigurationException;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.w3c.dom.Element;
import org.w3c.dom.NodeList;
import org.xml.sax.SAXException;

/** A program with embedded nodes keeps its own logging. */
@Tag("system")
class EmbeddedLoggingTest {

    private static final List<String> LOGGING = List.of("logback", "slf4j", "log4j");

    private static boolean isLogging(String name) {
        return LOGGING.stream().anyMatch(name::contains);
    }

    @Test
    void nodesRunWithoutALoggingLibraryAndPrintNothing() throws IOException, InterruptedException {
        String classPath = Stream.of(System.getProperty("java.class.path").split(File.pathSeparator))
                .filter(entry -> !isLogging(Path.of(entry).getFileName().toString()))
                .collect(Collectors.joining(File.pathSeparator));
        List<String> command = new ArrayList<>(List.of(
                ProcessHandle.current().info().command().orElseThrow(), "-XX:+UseSerialGC", "-XX:TieredStopAtLevel=1",
                "--enable-native-access=ALL-UNNAMED", "--sun-misc-unsafe-memory-access=allow",
                // Netty would warn on a machine without a network card
                "-Dio.netty.machineId=02:00:00:00:00:01", "-cp", classPath, EmbeddedProgram.class.getName()));
        Process program = new ProcessBuilder(command).redirectErrorStream(true).start();

        assertThat(new String(program.getInputStream().readAllBytes(), StandardCharsets.UTF_8)).isEqualTo("+PONG\r\n");
        assertThat(program.waitFor()).isZero();
    }

    @Test
    void noLoggingLibraryComesWithTheNodesArtifact() throws IOException, ParserConfigurationException, SAXException {
        NodeList found = DocumentBuilderFactory.newInstance().newDocumentBuilder().parse(new File("pom.xml"))
                .getElementsByTagName("dependency");
        List<Element> dependencies = IntStream.range(0, found.getLength()).mapToObj(i -> (Element) found.item(i)).toList();

        assertThat(dependencies).filteredOn(each -> isLogging(text(each, "artifactId"))).isNotEmpty()
                .allSatisfy(each -> assertThat(text(each, "optional")).isEqualTo("true"));
    }

    private static String text(Element dependency, String name) {
        NodeList found = dependency.getElementsByTagName(name);
        return found.getLength() == 0 ? "" : found.item(0).getTextContent();
    }
}
