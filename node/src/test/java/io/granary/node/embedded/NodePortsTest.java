package io.granary.node.embedded;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

class NodePortsTest {

    private static final int PORTS = 150;

    /** What another JVM runs. */
    static final class Other {
        private Other() {}

        public static void main(String[] arguments) throws IOException {
            IntStream.range(0, PORTS).forEach(_ -> System.out.println(NodePorts.next()));
            System.in.read();
        }
    }

    private static Process startOther() throws IOException {
        return new ProcessBuilder(Path.of(System.getProperty("java.home"), "bin", "java").toString(), "-XX:TieredStopAtLevel=1",
                "-cp", System.getProperty("java.class.path"), Other.class.getName())
                .redirectError(ProcessBuilder.Redirect.INHERIT).start();
    }

    private static List<Integer> portsOf(Process jvm) {
        return jvm.inputReader(StandardCharsets.US_ASCII).lines().limit(PORTS).map(Integer::valueOf).toList();
    }

    /** So a node that is started again finds its port free, and no client reaches a stranger there. */
    @Test
    @Tag("system")
    void noPortIsGivenToTwoJvms() throws IOException {
        Process one = startOther();
        Process other = startOther();
        try {
            Set<Integer> all = new HashSet<>(portsOf(one));
            all.addAll(portsOf(other));
            IntStream.range(0, PORTS).forEach(_ -> all.add(NodePorts.next()));
            assertThat(all).hasSize(3 * PORTS);
        } finally {
            one.destroy();
            other.destroy();
        }
    }

    @Test
    void neighboursAreGivenOnce() {
        int first = NodePorts.next(30);
        int next = NodePorts.next(30);
        assertThat(Math.abs(next - first)).isGreaterThanOrEqualTo(30);
    }

    @Test
    void moreNodesCanRunThanABlockHasPorts() throws IOException {
        List<ServerSocket> nodes = new ArrayList<>();
        try {
            for (int i = 0; i < 250; i++) {
                nodes.add(new ServerSocket(NodePorts.next(), 1, InetAddress.getLoopbackAddress()));
            }
            assertThat(nodes).extracting(ServerSocket::getLocalPort).doesNotHaveDuplicates();
        } finally {
            for (ServerSocket node : nodes) {
                node.close();
            }
        }
    }
}
