package io.granary.tools.cluster;

import io.granary.node.config.ConfigExcerpt;
import io.granary.node.config.ConfigLine;
import io.granary.node.config.FileText;
import io.granary.node.config.Latin1;
import io.granary.node.process.ServerProcess;
import io.granary.persistence.disk.FileDisk;
import io.granary.persistence.disk.PrivateFiles;
import io.granary.tools.client.Address;
import io.granary.tools.client.Connection;
import io.granary.tools.client.ErrorReply;
import java.io.File;
import java.io.IOException;
import java.net.ConnectException;
import java.nio.channels.Channels;
import java.nio.channels.SeekableByteChannel;
import java.nio.charset.StandardCharsets;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * A node of the cluster on this machine. Its folder has the port as its name, and contains the configuration, the data files,
 * the log and the ID of the process.
 */
public final class LocalNode {

    private static final int LOG_LINES_TO_SHOW = 5;
    private static final int LOG_BYTES_TO_READ = 64 * 1024;
    private static final int ASK_TIMEOUT_MS = 2000;
    private static final Set<String> PERSISTENCE =
            Set.of("appendonly", "appendfsync", "no-appendfsync-on-rewrite", "save", "cluster-promise");

    private static final String CLUSTER_LINES = """
            cluster-enabled yes
            cluster-config-file nodes.conf
            cluster-node-timeout 5000
            # The one replica of a primary need not wait for others to share its first copy.
            repl-diskless-sync-delay 0
            # A primary that is stopped alone has its replica take over first; `granary down` stops all without that.
            shutdown-on-sigterm failover
            """;
    /** The groups are the port and the slots. */
    private static final Pattern NODE_LINE = Pattern.compile("\\p{XDigit}{40} \\S*?:(\\d{1,5})@\\S+(?: \\S+){6}( .+)?");

    private final Path folder;
    private final Address address;
    /** The files that the folder had before this object wrote the first configuration. */
    private List<Path> earlierFiles = List.of();
    /** The size of the log before this object started the node. */
    private long earlierLogBytes;

    LocalNode(Path data, int port) {
        this.folder = data.resolve(Integer.toString(port));
        this.address = Address.local(port);
    }

    public Address address() {
        return address;
    }

    public Path log() {
        return folder.resolve("granary.log");
    }

    Path folder() {
        return folder;
    }

    /** Whether the node has been a member of a cluster. */
    boolean isMember() {
        return Files.exists(folder.resolve("nodes.conf"));
    }

    /** Whether the node runs in cluster mode. Only {@code up --shape cache} turns it off. */
    boolean isClustered() {
        return isNew() || !ConfigExcerpt.of(configuration(), "cluster-enabled"::equals).containsValue("no");
    }

    /** Exists once the node has been a member of the complete cluster. */
    Path joinedMark() {
        return folder.resolve("node.joined");
    }

    /** The ports of the nodes in this node's {@code nodes.conf}; empty if none of them owns slots. */
    Set<Integer> knownPorts() throws IOException {
        List<String> lines = isMember() ? Files.readAllLines(folder.resolve("nodes.conf"), StandardCharsets.ISO_8859_1) : List.of();
        List<Matcher> entries = lines.stream().map(NODE_LINE::matcher).filter(Matcher::matches).toList();
        return entries.stream().noneMatch(entry -> entry.group(2) != null) ? Set.of()
                : entries.stream().map(entry -> Integer.valueOf(entry.group(1))).collect(Collectors.toSet());
    }

    Path configuration() {
        return folder.resolve("granary.conf");
    }

    private Path output() {
        return folder.resolve("output.log");
    }

    private ProcessRecord record() {
        return new ProcessRecord(folder.resolve("node.pid"), output());
    }

    /** The process that was sent SIGINT. */
    private ProcessRecord interrupted() {
        return new ProcessRecord(folder.resolve("node.interrupted"), output());
    }

    /** The running process of this node: the recorded one, or one that was started by hand. */
    public Optional<ProcessHandle> process() throws IOException {
        Optional<ProcessHandle> recorded = record().process();
        return recorded.isPresent() ? recorded : processBehindPort();
    }

    /**
     * Finds a node of this folder that was started by hand. Such a node answers on the port and names the configuration file of
     * this folder.
     */
    private Optional<ProcessHandle> processBehindPort() {
        try (Connection connection = Connection.open(address, ASK_TIMEOUT_MS)) {
            InfoText info = InfoText.parse(connection.text("INFO", "server"));
            boolean ours = info.text("config_file").equals(configuration().toRealPath().toString());
            return ours ? ProcessHandle.of(info.number("process_id")) : Optional.empty();
        } catch (IOException | NumberFormatException _) {
            return Optional.empty();
        }
    }

    /**
     * Starts the node in a session of its own, so that it outlives the terminal. The configuration is written only before the
     * first start. After that, it belongs to the user.
     *
     * @param sharedPorts see {@link SharedPorts}
     * @param further arguments of the node
     */
    Process start(Path launcher, List<Integer> sharedPorts, List<String> further) throws IOException {
        if (answers()) {
            throw new IOException("port " + address.port() + " is taken by another process");
        }
        if (isNew()) {
            configure(null, null, List.of());
        }
        List<String> words = new ArrayList<>(List.of(launcher.toString(), configuration().getFileName().toString()));
        words.addAll(SharedPorts.arguments(sharedPorts, configuration()));
        words.addAll(further);
        ProcessBuilder builder = new ProcessBuilder(words).directory(folder.toFile())
                .redirectInput(new File("/dev/null")).redirectErrorStream(true).redirectOutput(output().toFile());
        builder.environment().put("GRANARY_NO_BUILD", "1");
        builder.environment().put(ServerProcess.OWN_SESSION, "1");
        earlierLogBytes = Files.exists(log()) ? Files.size(log()) : 0;
        Process process = builder.start();
        record().write(process.toHandle());
        return process;
    }

    /** Whether the node has no configuration yet, so it has never been started in this folder. */
    boolean isNew() {
        return !Files.exists(configuration());
    }

    /**
     * Writes the first configuration.
     *
     * @param user     a user with all rights beside the default user, with the same password; null for none
     * @param password what clients and replicas must know; null for none
     * @param directives further lines, which override the usual ones
     */
    void configure(@Nullable String user, @Nullable String password, List<String> directives) throws IOException {
        PrivateFiles.createDirectories(folder);
        earlierFiles = files();
        String text = firstConfiguration() + (directives.contains("cluster-enabled no") ? "" : CLUSTER_LINES)
                + directives.stream().map(line -> line.strip() + "\n").collect(Collectors.joining());
        if (password != null) {
            String quoted = quoted(password);
            text += "requirepass " + quoted + "\nmasterauth " + quoted + "\n"
                    + (user == null ? "" : "user " + quoted(user) + " on " + quoted('>' + password) + " ~* &* +@all\n");
            PrivateFiles.write(configuration(), new byte[0]);
            new FileDisk().restrict(configuration());
        }
        PrivateFiles.write(configuration(), text.getBytes(StandardCharsets.UTF_8));
    }

    /** The directives of the configuration that decide what a crash loses, as lines. */
    Stream<String> persistence() {
        return ConfigExcerpt.of(configuration(), PERSISTENCE::contains).entrySet().stream()
                .map(entry -> entry.getKey() + " " + (entry.getValue().isEmpty() ? "\"\"" : entry.getValue())).sorted();
    }

    /** The address of a further port; empty if the configuration does not set it. */
    Optional<Address> address(String portDirective) {
        return ConfigExcerpt.of(configuration(), portDirective::equals).values().stream().map(Integer::valueOf)
                .filter(port -> port > 0).map(Address::local).findFirst();
    }

    /** Requires that the configuration has these lines, if there is one. */
    void require(List<String> directives) throws IOException {
        if (directives.isEmpty() || isNew()) {
            return;
        }
        List<List<String>> lines = FileText.of(Files.readAllBytes(configuration())).lines().map(ConfigLine::directive).toList();
        for (String directive : directives) {
            List<String> words = ConfigLine.directive(FileText.of(directive.getBytes(StandardCharsets.UTF_8)));
            if (words.isEmpty() || !lines.contains(words)) {
                throw new IOException("node " + address + " exists already, without '" + directive + "': add this line to "
                        + configuration() + " and to the files of the other nodes, and start the nodes again");
            }
        }
    }

    private static String quoted(String text) {
        return ConfigLine.quoted(Latin1.ofUtf8(text));
    }

    private String firstConfiguration() {
        return """
                # Made by `granary up`; yours to change. The node is started in this folder.
                port %d
                bind %s
                dir .
                logfile %s
                # The nodes and their clients share the cores of this machine.
                io-threads 1
                """.formatted(address.port(), address.host(), log().getFileName());
    }

    /** Stops the process as SIGTERM does, but without a hand-over, because the node's replicas stop as well. */
    void end(ProcessHandle process) throws IOException {
        // a second SIGINT would end the node at once, without saving its data
        boolean interrupted = interrupted().process().isPresent();
        if (interrupted || !handsOverOnSigterm() || !listens() || !interrupt(process)) {
            process.destroy();
        }
    }

    /** Whether the node has started far enough to handle signals. The shell that starts the node may miss SIGINT. */
    private boolean listens() {
        try {
            return answers();
        } catch (IOException _) {
            return false;
        }
    }

    /** Whether SIGTERM makes the node hand over before it stops, while SIGINT stops it without a hand-over. */
    private boolean handsOverOnSigterm() {
        return ConfigExcerpt.of(configuration(), name -> name.startsWith("shutdown-on-")).equals(Map.of("shutdown-on-sigterm", "failover"));
    }

    private boolean interrupt(ProcessHandle process) throws IOException {
        interrupted().write(process);
        try {
            Process kill = new ProcessBuilder("kill", "-INT", Long.toString(process.pid()))
                    .redirectErrorStream(true).redirectOutput(ProcessBuilder.Redirect.DISCARD).start();
            return kill.waitFor() == 0;
        } catch (IOException _) {
            return false;   // this machine has no such program
        } catch (InterruptedException _) {
            Thread.currentThread().interrupt();
            return false;
        }
    }

    private boolean answers() throws IOException {
        try (Connection _ = Connection.open(address, ASK_TIMEOUT_MS)) {
            return true;
        } catch (ConnectException _) {
            return false;
        }
    }

    /** Whether the node serves clients. A node that listens may still be loading. */
    boolean ready() {
        try (Connection connection = Connection.open(address, ASK_TIMEOUT_MS)) {
            return connection.text("PING").equals("PONG");
        } catch (ErrorReply e) {
            return !e.is("LOADING");
        } catch (IOException _) {
            return false;
        }
    }

    /** Whether the node runs and accepts commands without a password. */
    boolean isOpen() {
        try (Connection connection = Connection.open(address, ASK_TIMEOUT_MS)) {
            return connection.text("PING").equals("PONG");
        } catch (IOException _) {
            return false;
        }
    }

    /** The end of what a node has logged since it was started, and failed. */
    String lastWords() throws IOException {
        return Stream.concat(lastLines(output(), 0), lastLines(log(), earlierLogBytes)).collect(Collectors.joining(System.lineSeparator()));
    }

    private static Stream<String> lastLines(Path file, long skippedBytes) throws IOException {
        if (!Files.exists(file)) {
            return Stream.empty();
        }
        try (SeekableByteChannel channel = Files.newByteChannel(file)) {
            channel.position(Math.max(skippedBytes, channel.size() - LOG_BYTES_TO_READ));
            List<String> lines = new String(Channels.newInputStream(channel).readAllBytes(), StandardCharsets.UTF_8).lines().toList();
            return lines.stream().skip(Math.max(0, lines.size() - LOG_LINES_TO_SHOW));
        }
    }

    /** Requires that no process uses the folder. A node locks its nodes file for as long as it runs. */
    void requireStopped() throws IOException {
        if (!Files.isDirectory(folder)) {
            return;
        }
        try (DirectoryStream<Path> locks = Files.newDirectoryStream(folder, "*.lock")) {
            for (Path lock : locks) {
                new FileDisk().tryLock(lock).orElseThrow(() -> new IOException("node " + address + " still runs, but its process is"
                        + " unknown: stop it with `granary call " + address + " SHUTDOWN`, and repeat this command")).close();
            }
        }
    }

    void forgetProcess() throws IOException {
        record().delete();
        interrupted().delete();
    }

    /**
     * Removes the first configuration and all that the node has written since, except its logs. Otherwise the node would keep the users
     * and settings of this attempt in the next one.
     */
    void discard() throws IOException {
        for (Path file : files()) {
            if (!earlierFiles.contains(file) && !file.equals(log()) && !file.equals(output())) {
                Files.delete(file);
            }
        }
    }

    void wipe() throws IOException {
        for (Path file : files()) {
            Files.delete(file);
        }
    }

    /** The folder and all in it. Each folder comes after its files. */
    private List<Path> files() throws IOException {
        try (Stream<Path> files = Files.walk(folder)) {
            return files.sorted(Comparator.reverseOrder()).toList();
        }
    }
}
