package io.granary.tools.trial;

import io.granary.node.trial.Machine;
import io.granary.node.trial.Member;
import io.granary.node.trial.ProcessMachine;
import io.granary.resp.Frame;
import io.granary.tools.client.Access;
import io.granary.tools.client.Address;
import io.granary.tools.client.Connection;
import io.granary.tools.client.ErrorReply;
import io.granary.tools.cluster.Deadline;
import io.granary.tools.cluster.InfoText;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;

/** A node in a separate process, real or simulated, which can be killed, paused, and restarted in its folder. */
public final class TrialNode implements Member {

    /** On a busy machine, a node that has just started may need seconds for an answer. */
    private static final int ASK_TIMEOUT_MS = 10_000;
    private static final int STOP_SECONDS = 30;
    private static final int LAST_WORDS = 12;

    private final Address address;
    private final Path folder;
    private final List<String> directives;
    private Program program;
    private Machine machine;

    public TrialNode(Program program, int port, Path folder, List<String> directives) {
        this.program = program;
        this.address = Address.local(port);
        this.folder = folder;
        this.directives = directives;
        this.machine = program.machines().apply(this);
    }

    public Address address() {
        return address;
    }

    public Program program() {
        return program;
    }

    /** The output and the log of the process. */
    public Path log() {
        return folder.resolve("log");
    }

    public void start() throws IOException {
        Files.createDirectories(folder);
        machine.start();
    }

    /** Replaces the program of a stopped node, and starts the new one with the files of the old one. */
    void startAs(Program next) throws IOException {
        program = next;
        machine = next.machines().apply(this);
        start();
    }

    @Override
    public Machine machine() {
        return machine;
    }

    /** Stops the process with SIGTERM. It saves a snapshot if save points are configured. */
    public void stop() throws IOException {
        machine.terminate();
        TrialCluster.require(Deadline.inSeconds(STOP_SECONDS).await(() -> !isRunning()),
                this + " does not end; " + lastWords());
    }

    /** Deletes the snapshot file. Returns whether there was one. */
    public boolean forget() throws IOException {
        return Files.deleteIfExists(folder.resolve("dump.rdb"));
    }

    /** Whether there is a snapshot file. */
    boolean hasFile() {
        return Files.exists(folder.resolve("dump.rdb"));
    }

    /** The end of the log. */
    String lastWords() throws IOException {
        List<String> lines = Files.exists(log()) ? Files.readAllLines(log(), StandardCharsets.ISO_8859_1) : List.of();
        return log() + ":\n" + String.join("\n", lines.subList(Math.max(0, lines.size() - LAST_WORDS), lines.size()));
    }

    /** Pauses the process as {@code kill -STOP} does. Its sockets stay open. */
    public void pause() throws IOException {
        TrialCluster.require(machine.pause(), this + " is down or paused already");
    }

    /** Continues the process as {@code kill -CONT} does. */
    public void resume() throws IOException {
        TrialCluster.require(isRunning(), this + " has ended during its pause");
        machine.resume();
    }

    long pid() {
        return ((ProcessMachine) machine).pid();
    }

    @Override
    public int port() {
        return address.port();
    }

    @Override
    public String tryAsk(String... words) {
        try {
            return ask((Object[]) words);
        } catch (IOException failure) {
            return failure instanceof ErrorReply ? failure.getMessage() : "";
        }
    }

    @Override
    public String describe() {
        try {
            return Member.super.describe() + lastWords();
        } catch (IOException failure) {
            throw new UncheckedIOException(failure);
        }
    }

    /** Sends one command on a separate connection. */
    public String ask(Object... words) throws IOException {
        try (Connection connection = connect()) {
            return connection.text(words);
        }
    }

    /** As {@link #ask}, for a reply of any type. */
    Frame call(Object... words) throws IOException {
        try (Connection connection = connect()) {
            return connection.call(words);
        }
    }

    public boolean answers() {
        return tryAsk("PING").equals("PONG");
    }

    public InfoText info(String section) throws IOException {
        return InfoText.parse(ask("INFO", section));
    }

    Path folder() {
        return folder;
    }

    List<String> directives() {
        return directives;
    }

    Connection connect() throws IOException {
        int name = directives.indexOf("--requirepass");
        return Connection.open(address, new Access(null, name < 0 ? null : directives.get(name + 1), ASK_TIMEOUT_MS));
    }

    @Override
    public String toString() {
        return program.name() + " " + address;
    }
}
