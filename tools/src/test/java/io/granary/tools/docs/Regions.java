package io.granary.tools.docs;

import static org.assertj.core.api.Assertions.assertThat;

import io.granary.slots.tier.Programs;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.Writer;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;

/**
 * Two machines with a long line between them: a round trip of 80 ms, and 10 Mbit/s. Each machine is a network namespace of Linux, so the
 * network of this machine does not change, and no packet leaves them. Needs root.
 */
final class Regions implements AutoCloseable {

    /** The addresses are reserved for documentation. */
    enum Region {
        EU("192.0.2.1"), US("198.51.100.1");

        final String address;

        Region(String address) {
            this.address = address;
        }
    }

    private static final Path RELAY = Path.of("src/test/resources/long-line.py").toAbsolutePath();
    private static final String DELAY_MS = "40";
    private static final String BYTES_PER_SECOND = "1250000";

    private final String ip = Programs.find("ip").toString();
    private final List<Region> created = new ArrayList<>();
    private final List<Process> relays = new ArrayList<>();

    void create() throws IOException {
        for (Region region : Region.values()) {
            ip("netns", "add", namespace(region));
            created.add(region);
        }
        List<String> relay = new ArrayList<>(entrance(Region.EU));
        relay.addAll(List.of(Programs.find("python3").toString(), RELAY.toString(), "EU", "US", DELAY_MS, BYTES_PER_SECOND));
        relays.add(new ProcessBuilder(relay).redirectErrorStream(true).start());
        assertThat(answers().readLine()).isEqualTo("ready");
        ip("-n", namespace(Region.EU), "link", "set", "US", "netns", namespace(Region.US));
        connect(Region.EU, Region.US);
        connect(Region.US, Region.EU);
        repair();
    }

    private void connect(Region near, Region far) throws IOException {
        ip("-n", namespace(near), "address", "add", near.address, "peer", far.address, "dev", near.name());
        ip("-n", namespace(near), "link", "set", near.name(), "up");
        ip("-n", namespace(near), "link", "set", "lo", "up");
    }

    private static String namespace(Region region) {
        return "granary-" + ProcessHandle.current().pid() + "-" + region;
    }

    /** The words before a command that let it run in a region. */
    List<String> entrance(Region region) {
        return List.of(ip, "netns", "exec", namespace(region));
    }

    /** The line drops all packets. No connection is refused or reset. */
    void cut() throws IOException {
        order("cut");
    }

    void repair() throws IOException {
        order("repair");
    }

    private void order(String word) throws IOException {
        Writer orders = relays.getFirst().outputWriter(StandardCharsets.US_ASCII);
        orders.write(word + "\n");
        orders.flush();
        assertThat(answers().readLine()).isEqualTo("done");
    }

    private BufferedReader answers() {
        return relays.getFirst().inputReader(StandardCharsets.US_ASCII);
    }

    private void ip(String... arguments) throws IOException {
        List<String> words = Stream.concat(Stream.of(ip), Stream.of(arguments)).toList();
        Process process = new ProcessBuilder(words).redirectErrorStream(true).start();
        String output = new String(process.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
        assertThat(process.onExit().join().exitValue()).as("%s: %s", words, output).isZero();
    }

    @Override
    public void close() throws IOException {
        relays.forEach(relay -> relay.destroyForcibly().onExit().join());
        for (Region region : created) {
            ip("netns", "delete", namespace(region));
        }
    }
}
