package io.granary.tools.trial;

import static org.assertj.core.api.Assertions.assertThat;

import io.granary.slots.tier.Programs;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;

/**
 * Some hosts with a switch between them. Each of them and the switch is a network namespace of Linux, so the network of this machine does
 * not change, and no packet leaves them. Needs root.
 */
final class TestHosts implements AutoCloseable {

    private final String ip = Programs.find("ip").toString();
    private final String nft = Programs.find("nft").toString();
    private final String prefix = "granary-" + ProcessHandle.current().pid() + "-";
    private final String ofSwitch = prefix + "switch";
    private final List<String> namespaces = new ArrayList<>();
    private final List<Process> processes = new ArrayList<>();
    private int count;

    /** What becomes of the packets to and from a host that is cut off. */
    enum Cut {
        DROP("ip protocol tcp drop"),
        /** The resets themselves pass. */
        RESET("tcp flags & rst == 0 reject with tcp reset"),
        ICMP("ip protocol tcp reject with icmp type port-unreachable");

        private final String rule;

        Cut(String rule) {
            this.rule = rule;
        }
    }

    /** Creates the switch and so many hosts. */
    void create(int hosts) throws IOException {
        count = hosts;
        addNamespace(ofSwitch);
        ip("-n", ofSwitch, "link", "add", "bridge0", "up", "type", "bridge");
        for (int host = 0; host < hosts; host++) {
            String name = prefix + host;
            addNamespace(name);
            ip("-n", ofSwitch, "link", "add", "port" + host, "up", "type", "veth", "peer", "name", "eth0", "netns", name);
            ip("-n", name, "address", "add", address(host) + "/24", "dev", "eth0");
            ip("-n", name, "link", "set", "eth0", "up");
            ip("-n", name, "link", "set", "lo", "up");
            ip("-n", ofSwitch, "link", "set", "port" + host, "master", "bridge0");
            nft(host, "add table ip faults; add chain ip faults wall { type filter hook input priority 0; }");
        }
    }

    /** An address that is reserved for documentation. */
    static String address(int host) {
        return "192.0.2." + (host + 1);
    }

    /** Starts a program, which ends with the hosts. */
    Process start(int host, List<String> command, Path output) throws IOException {
        List<String> words = new ArrayList<>(List.of(ip, "netns", "exec", prefix + host));
        words.addAll(command);
        processes.add(new ProcessBuilder(words).redirectErrorStream(true).redirectOutput(output.toFile()).start());
        return processes.getLast();
    }

    /** The firewall of a host turns away all others, and theirs turn it away. The host may lose its links one after the other. */
    void cutOff(int lost, Cut cut) throws IOException {
        for (int host = 0; host < count; host++) {
            nft(host, "add rule ip faults wall " + (host == lost ? "iifname eth0" : "ip saddr " + address(lost)) + " " + cut.rule);
        }
    }

    void connectAll() throws IOException {
        for (int host = 0; host < count; host++) {
            nft(host, "flush chain ip faults wall");
        }
    }

    private void nft(int host, String commands) throws IOException {
        ip("netns", "exec", prefix + host, nft, commands);
    }

    private void addNamespace(String name) throws IOException {
        ip("netns", "add", name);
        namespaces.add(name);
    }

    private void ip(String... arguments) throws IOException {
        List<String> words = new ArrayList<>(List.of(ip));
        words.addAll(List.of(arguments));
        Process process = new ProcessBuilder(words).redirectErrorStream(true).start();
        String output = new String(process.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
        assertThat(process.onExit().join().exitValue()).as("%s: %s", words, output).isZero();
    }

    @Override
    public void close() throws IOException {
        processes.forEach(process -> process.destroyForcibly().onExit().join());
        for (String name : namespaces) {
            ip("netns", "delete", name);
        }
    }
}
