package io.granary.slots.transcript;

import io.granary.resp.CliText;
import io.granary.resp.Frame;
import io.granary.slots.kit.CommandLine;
import io.granary.slots.kit.Conversation;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.URI;
import java.net.URISyntaxException;
import java.nio.charset.StandardCharsets;
import java.nio.file.FileSystem;
import java.nio.file.FileSystems;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/**
 * A text file of requests and the replies that they must get, in the order in which one client sends them.
 *
 * <pre>
 * # A comment.
 * &gt; SET a 1
 * OK
 * &gt; KEYS *
 * (in any order)
 * 1) "a"
 * &gt; RANDOMKEY
 * ~ "[ab]"
 * </pre>
 *
 * <p>A line with {@code >} is a request, quoted as for redis-cli; the lines after it, up to an empty line, a comment, a
 * directive or the next request, are the reply as redis-cli shows it. {@code (in any order)} lets the elements of a flat
 * array come in any order, and a reply after {@code ~} is a regular expression. From the second line on, {@code ~} is for one line.
 * The reply of TTL, PTTL, HTTL and the like is written as if no time passed. It may be less by the time since the transcript began.
 * Directives:
 *
 * <ul>
 *   <li>{@code @since 7.4}: the next request is only for servers with the texts of this version or a later one;
 *   <li>{@code @until 8.0}: the next request is only for servers with the texts of an earlier version;
 *   <li>{@code @newer 8.4}: all requests from here on are only for Granary, and for redis-server from this version on;
 *   <li>{@code @newer 8.4 valkey 9.0}, {@code @newer valkey 9.0}: also or only for valkey-server from its version on, which gets no
 *       other requests;
 *   <li>{@code @newer granary}: all requests from here on are only for Granary;
 *   <li>{@code @granary}: the next request is one that redis-server answers otherwise on purpose;
 *   <li>{@code @resp3}, {@code @resp2}: the protocol from here on;
 *   <li>{@code @config maxmemory-policy allkeys-lfu}: what CONFIG SET would do.
 * </ul>
 */
public final class Transcript {

    private static final String ANY_ORDER = "(in any order)";
    private static final String PATTERN = "~ ";
    private static final Pattern TTL_REQUEST = Pattern.compile("(?i)[HSZ]?(P?)TTL .*");
    private static final Pattern TTL_REPLY = Pattern.compile("(.*\\(integer\\) )(\\d+)");

    private sealed interface Step {}

    /** A request and its reply. */
    private record Exchange(int line, String request, List<String> reply, Servers servers) implements Step {}

    private record Protocol(boolean resp3) implements Step {}

    private record Setting(String directive, String value, Servers servers) implements Step {}

    /**
     * The servers that a request is for. Each version is the number that {@link #number} makes of it, and 0 if there is no limit.
     *
     * @param redis the least version of Redis, or {@link #NONE}
     * @param valkey the least version of Valkey, or {@link #NONE}
     */
    private record Servers(int since, int until, int redis, int valkey, boolean onlyGranary) {

        private static final int NONE = Integer.MAX_VALUE;
        static final Servers OF_REDIS = new Servers(0, 0, 0, NONE, false);

        /** As {@code @newer} says. */
        static Servers newer(List<String> words) {
            boolean redis = Character.isDigit(words.get(1).charAt(0));
            return new Servers(0, 0, redis ? number(words.get(1)) : NONE,
                    words.contains("valkey") ? number(words.getLast()) : NONE, false);
        }

        private static int number(String version) {
            String[] parts = version.split("\\.");
            return Integer.parseInt(parts[0]) * 1000 + Integer.parseInt(parts[1]);
        }

        Servers since(String version) {
            return new Servers(number(version), until, redis, valkey, onlyGranary);
        }

        Servers until(String version) {
            return new Servers(since, number(version), redis, valkey, onlyGranary);
        }

        Servers granary() {
            return new Servers(since, until, redis, valkey, true);
        }

        boolean include(Conversation server) {
            int version = number(server.version());
            if (server.isValkey()) {
                return !onlyGranary && version >= valkey;
            }
            return version >= since && (until == 0 || version < until)
                    && (server.isGranary() || !onlyGranary && version >= redis);
        }
    }

    private final String name;
    private final List<Step> steps = new ArrayList<>();

    private Transcript(String name) {
        this.name = name;
    }

    /** All transcripts that lie directly in a folder of the class path, such as {@code "/transcripts"}. */
    public static List<Transcript> in(String folder) {
        try {
            URI uri = Transcript.class.getResource(folder).toURI();
            if (!"jar".equals(uri.getScheme())) {
                return read(Path.of(uri));
            }
            try (FileSystem jar = FileSystems.newFileSystem(uri, Map.of())) {
                return read(jar.getPath(folder));
            }
        } catch (URISyntaxException e) {
            throw new IllegalStateException(e);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    private static List<Transcript> read(Path folder) throws IOException {
        try (Stream<Path> files = Files.list(folder)) {
            List<Transcript> transcripts = new ArrayList<>();
            for (Path file : files.filter(path -> path.toString().endsWith(".txt")).sorted().toList()) {
                transcripts.add(parse(file.getFileName().toString(), Files.readAllLines(file, StandardCharsets.UTF_8)));
            }
            return transcripts;
        }
    }

    /** Reads a transcript from its lines. */
    public static Transcript parse(String name, List<String> lines) {
        Transcript transcript = new Transcript(name);
        Servers ofSection = Servers.OF_REDIS;
        Servers ofNext = ofSection;
        for (int i = 0; i < lines.size(); i++) {
            String line = lines.get(i);
            if (line.startsWith("> ")) {
                List<String> reply = new ArrayList<>();
                while (i + 1 < lines.size() && isReply(lines.get(i + 1))) {
                    reply.add(lines.get(++i));
                }
                transcript.steps.add(new Exchange(i + 1 - reply.size(), line.substring(2), reply, ofNext));
                ofNext = ofSection;
            } else if (line.startsWith("@since ")) {
                ofNext = ofNext.since(line.substring("@since ".length()));
            } else if (line.startsWith("@until ")) {
                ofNext = ofNext.until(line.substring("@until ".length()));
            } else if (line.startsWith("@newer ")) {
                ofSection = Servers.newer(List.of(line.split(" ")));
                ofNext = ofSection;
            } else if (line.equals("@granary")) {
                ofNext = ofNext.granary();
            } else if (line.startsWith("@resp")) {
                transcript.steps.add(new Protocol(line.equals("@resp3")));
            } else if (line.startsWith("@config ")) {
                String[] words = line.split(" ", 3);
                transcript.steps.add(new Setting(words[1], words[2], ofSection));
            } else if (!line.isBlank() && !line.startsWith("#")) {
                throw new IllegalArgumentException(name + ":" + (i + 1) + ": neither request nor directive: " + line);
            }
        }
        return transcript;
    }

    private static boolean isReply(String line) {
        return !line.isBlank() && !line.startsWith("> ") && !line.startsWith("#") && !line.startsWith("@");
    }

    /** Holds the conversation, from an empty server on; fails on the first reply that differs. */
    public void play(Conversation server) {
        long beganNanos = server.nanos();
        server.resp3(false);
        server.ask(CommandLine.split("SELECT 0"));
        server.ask(CommandLine.split("FLUSHALL"));
        for (Step step : steps) {
            switch (step) {
                case Exchange exchange -> play(exchange, server, beganNanos);
                case Protocol(boolean resp3) -> server.resp3(resp3);
                case Setting(String directive, String value, Servers servers) -> {
                    if (servers.include(server)) {
                        server.configure(directive, value);
                    }
                }
            }
        }
    }

    /** As {@link #play}, but all requests are sent before the first reply is read, as a client with a pipeline does. */
    public void playAtOnce(Conversation server) {
        List<List<byte[]>> requests = new ArrayList<>();
        List<Exchange> exchanges = new ArrayList<>();
        for (String line : List.of("HELLO 2", "SELECT 0", "FLUSHALL")) {
            requests.add(CommandLine.split(line));
            exchanges.add(null);
        }
        for (Step step : steps) {
            if (step instanceof Exchange exchange && !exchange.servers.include(server)
                    || step instanceof Setting setting && !setting.servers.include(server)) {
                continue;
            }
            requests.add(CommandLine.split(switch (step) {
                case Exchange exchange -> exchange.request;
                case Protocol(boolean resp3) -> resp3 ? "HELLO 3" : "HELLO 2";
                case Setting(String directive, String value, _) -> "CONFIG SET " + directive + " " + value;
            }));
            exchanges.add(step instanceof Exchange exchange ? exchange : null);
        }
        long beganNanos = server.nanos();
        List<Frame> replies = server.askAll(requests);
        long passedNanos = server.nanos() - beganNanos;
        for (int i = 0; i < replies.size(); i++) {
            if (exchanges.get(i) != null) {
                check(exchanges.get(i), replies.get(i), passedNanos);
            }
        }
    }

    private void play(Exchange exchange, Conversation server, long beganNanos) {
        if (exchange.servers.include(server)) {
            Frame reply = server.ask(CommandLine.split(exchange.request));
            check(exchange, reply, server.nanos() - beganNanos);
        }
    }

    private void check(Exchange exchange, Frame reply, long passedNanos) {
        List<String> answer = List.of(CliText.of(reply).split("\n"));
        if (!matches(exchange.reply, answer) && !matchesAsTtl(exchange, answer, passedNanos)) {
            throw new AssertionError(name + ":" + exchange.line + ": > " + exchange.request
                    + "\nexpected:\n" + String.join("\n", exchange.reply) + "\nreceived:\n" + String.join("\n", answer));
        }
    }

    private static boolean matchesAsTtl(Exchange exchange, List<String> answer, long passedNanos) {
        Matcher request = TTL_REQUEST.matcher(exchange.request);
        if (!request.matches() || answer.size() != exchange.reply.size()) {
            return false;
        }
        TimeUnit unit = request.group(1).isEmpty() ? TimeUnit.SECONDS : TimeUnit.MILLISECONDS;
        long passed = Math.ceilDiv(passedNanos, unit.toNanos(1));
        return IntStream.range(0, answer.size()).allMatch(i -> matchesAsTtl(exchange.reply.get(i), answer.get(i), passed));
    }

    private static boolean matchesAsTtl(String expected, String line, long passed) {
        Matcher written = TTL_REPLY.matcher(expected);
        Matcher received = TTL_REPLY.matcher(line);
        if (!written.matches() || !received.matches()) {
            return expected.equals(line);
        }
        long lost = Long.parseLong(written.group(2)) - Long.parseLong(received.group(2));
        return written.group(1).equals(received.group(1)) && lost >= 0 && lost <= passed;
    }

    private static boolean matches(List<String> expected, List<String> answer) {
        if (expected.isEmpty()) {
            return false;
        }
        if (expected.getFirst().equals(ANY_ORDER)) {
            return elements(expected.subList(1, expected.size())).equals(elements(answer));
        }
        if (expected.getFirst().startsWith(PATTERN)) {
            return String.join("\n", answer).matches(String.join("\n", expected).substring(PATTERN.length()));
        }
        return expected.size() == answer.size() && IntStream.range(0, answer.size()).allMatch(i -> matches(expected.get(i), answer.get(i)));
    }

    private static boolean matches(String expected, String line) {
        return expected.startsWith(PATTERN) ? line.matches(expected.substring(PATTERN.length())) : expected.equals(line);
    }

    private static List<String> elements(List<String> lines) {
        return lines.stream().map(line -> line.replaceFirst("^ *\\d+\\) ", "")).sorted().toList();
    }

    @Override
    public String toString() {
        return name;
    }
}
