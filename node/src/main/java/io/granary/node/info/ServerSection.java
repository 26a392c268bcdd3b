package io.granary.node.info;

import io.granary.node.config.Configuration;
import io.granary.node.config.StandalonePorts;
import io.granary.node.system.Build;
import io.granary.node.system.Clock;
import io.granary.node.system.Version;
import io.granary.slots.keyspace.AccessClock;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import java.util.function.LongSupplier;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * {@code # Server}: who this is.
 *
 * @param server the standalone server that the section describes; -1 for the node
 * @param shutdownMs the remaining time in which a shutdown waits for replicas; negative without such a wait
 */
public record ServerSection(
        NodeFacts facts, int server, Configuration configuration, Clock clock, LongSupplier shutdownMs,
        BooleanSupplier rehearsing) implements InfoSection {

    @Override
    public String heading() {
        return "Server";
    }

    @Override
    public void write(InfoWriter out) {
        long nowMs = clock.unixMs();
        long seconds = TimeUnit.MILLISECONDS.toSeconds(Math.max(0, nowMs - facts.startedMs()));
        long hz = configuration.number("hz").value();
        out.field("redis_version", Version.REDIS)
                .field("redis_git_sha1", "00000000")
                .field("redis_git_dirty", 0)
                .field("redis_build_id", "0")
                .field("redis_mode", facts.clustered() ? "cluster" : "standalone")
                .field("os", System.getProperty("os.name") + " " + System.getProperty("os.version") + " "
                        + System.getProperty("os.arch"))
                .field("arch_bits", 64)
                .field("monotonic_clock", "POSIX clock_gettime")
                .field("multiplexing_api", facts.multiplexing())
                .field("atomicvar_api", "java-varhandle")
                .field("gcc_version", "0.0.0")
                .field("process_id", facts.processId())
                .field("process_supervised", configuration.choice("supervised").value())
                .field("run_id", facts.runId())
                .field("tcp_port", clientPort())
                .field("server_time_usec", clock.unixMicros())
                .field("uptime_in_seconds", seconds)
                .field("uptime_in_days", TimeUnit.SECONDS.toDays(seconds))
                .field("hz", hz)
                .field("configured_hz", hz)
                .field("lru_clock", AccessClock.lru(nowMs))
                .field("executable", facts.executable())
                .field("config_file", facts.configFile())
                .field("io_threads_active", configuration.number("io-threads").value() > 1)
                .field("availability_zone", configuration.text("availability-zone").value());
        long ms = shutdownMs.getAsLong();
        if (ms >= 0) {
            out.field("shutdown_in_milliseconds", ms);
        }
        listeners(out);
        String machine = configuration.text("machine-name").value();
        if (!machine.isEmpty()) {
            out.field("machine_name", machine);
        }
        if (configuration.flag("cluster-witness").value()) {
            out.field("cluster_witness", 1);
        }
        out.field("granary_version", Version.GRANARY);
        out.field("granary_commit", Build.COMMIT);
        out.field("rehearsing", rehearsing.getAsBoolean());
    }

    private long clientPort() {
        long port = port("port");
        return port != 0 ? port : port("tls-port");
    }

    private long port(String directive) {
        return server < 0 ? configuration.number(directive).value()
                : StandalonePorts.of(configuration.text("standalone-" + directive), server);
    }

    /** {@code listener0:name=tcp,bind=*,port=6379}: each kind has its number. */
    private void listeners(InfoWriter out) {
        String addresses = configuration.text("bind").value().lines().flatMap(line -> Stream.of(line.split(" ")))
                .map(address -> "bind=" + address + ",").collect(Collectors.joining());
        // always the ports of the node: tools recognize a standalone port because it is not among them
        long port = configuration.number("port").value();
        long tlsPort = configuration.number("tls-port").value();
        String unixSocket = configuration.text("unixsocket").value();
        if (port != 0) {
            out.field("listener0", "name=tcp," + addresses + "port=" + port);
        }
        if (!unixSocket.isEmpty()) {
            out.field("listener1", "name=unix,bind=" + unixSocket);
        }
        if (tlsPort != 0) {
            out.field("listener2", "name=tls," + addresses + "port=" + tlsPort);
        }
    }
}
