package io.granary.tools.trial;

import io.granary.resp.Frame;
import io.granary.slots.tier.Programs;
import io.granary.tools.client.Address;
import io.granary.tools.client.Connection;
import io.granary.tools.client.ErrorReply;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;

/** The real redis-server and redis-cli. */
public final class RedisTools {

    private static final int SECONDS_MAX = 120;
    private static final int REDIRECTIONS_MAX = 5;

    private RedisTools() {}

    /** The redis-server on the PATH. */
    public static Program server() {
        return new Program("redis-server", List.of(Programs.find("redis-server").toString()));
    }

    /** A key's value as the owner of its slot has it, null if there is none. */
    static String get(TrialCluster cluster, String key) throws IOException {
        Address at = cluster.primaries().getFirst().address();
        for (int i = 0; ; i++) {
            try (Connection connection = Connection.open(at, SECONDS_MAX * 1000)) {
                Frame value = connection.call("GET", key);
                return value instanceof Frame.Null ? null : value.text();
            } catch (ErrorReply refusal) {
                String[] words = refusal.getMessage().split(" ");
                if (!words[0].equals("MOVED") || i == REDIRECTIONS_MAX) {
                    throw refusal;
                }
                at = Address.parse(words[2]);
            }
        }
    }

    /** Begins to run redis-cli, which is told yes if it asks; what it prints goes to a file. */
    static Process start(Path out, String... arguments) throws IOException {
        return start(Programs.find("redis-cli"), out, arguments);
    }

    private static Process start(Path cli, Path out, String... arguments) throws IOException {
        List<String> words = new ArrayList<>(List.of(arguments));
        words.addFirst(cli.toString());
        Process process = new ProcessBuilder(words).redirectErrorStream(true).redirectOutput(out.toFile()).start();
        try (OutputStream answers = process.getOutputStream()) {
            answers.write("yes\n".getBytes(StandardCharsets.US_ASCII));
        } catch (IOException _) {
            // it has ended without a question
        }
        return process;
    }

    /** Runs redis-cli and returns all it prints, without colours; it must end well. */
    public static String cli(Path folder, String... arguments) throws IOException {
        return cliOf(Programs.find("redis-cli"), folder, arguments);
    }

    /** As {@link #cli}, with another release of redis-cli, or with valkey-cli. */
    static String cliOf(Path cli, Path folder, String... arguments) throws IOException {
        return run(cli, folder, true, arguments);
    }

    /** As {@link #cli}, however it ends. */
    static String printed(Path folder, String... arguments) throws IOException {
        return run(Programs.find("redis-cli"), folder, false, arguments);
    }

    private static String run(Path cli, Path folder, boolean well, String... arguments) throws IOException {
        Path out = Files.createTempFile(folder, "redis-cli", ".out");
        Process process = start(cli, out, arguments);
        try {
            int code = awaitEnd(process, out);
            String text = Files.readString(out, StandardCharsets.UTF_8).replaceAll("\u001b\\[[0-9;]*m", "");
            if (well && code != 0) {
                throw new IOException("redis-cli " + List.of(arguments) + " failed:\n" + text);
            }
            return text;
        } catch (InterruptedException e) {
            process.destroyForcibly();
            Thread.currentThread().interrupt();
            throw new IOException(e);
        }
    }

    /** Kills the process if it stops reporting progress. Moving thousands of keys takes minutes if other tests occupy the cores. */
    private static int awaitEnd(Process process, Path out) throws IOException, InterruptedException {
        long printed = 0;
        while (!process.waitFor(SECONDS_MAX, TimeUnit.SECONDS)) {
            long before = printed;
            printed = Files.size(out);
            if (printed == before) {
                process.destroyForcibly();
            }
        }
        return process.exitValue();
    }
}
