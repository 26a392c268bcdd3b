package io.granary.tools.granary;

import io.granary.resp.Frame;
import io.granary.resp.FrameDecoder;
import io.granary.tools.client.Address;
import java.io.IOException;
import java.io.InputStream;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.Locale;
import java.util.function.UnaryOperator;
import java.util.stream.Collectors;

/** Answers as a server does that this machine need not have. */
final class FakeServer implements AutoCloseable {

    private static final String UNKNOWN = "-ERR unknown command\r\n";

    /** The type of a module is a number of 64 bits. Its value has a number, a text and an end. */
    private static final String SNAPSHOT = "REDIS0011" + "\7\3cpu" + graphType() + "\2\1\5\1x\0" + "\0\1a\1b" + "\u00ff" + "\0".repeat(8);

    private final ServerSocket door = new ServerSocket(0, 10, InetAddress.getLoopbackAddress());
    private final UnaryOperator<String> answers;

    private FakeServer(UnaryOperator<String> answers) throws IOException {
        this.answers = answers;
        Thread.ofVirtual().start(this::accept);
    }

    /**
     * A redis-server with a module for graphs. It has the graph {@code cpu} and the string {@code a}, and sends them to
     * replicas.
     */
    static FakeServer withModule() throws IOException {
        return new FakeServer(FakeServer::answerWithModule);
    }

    /** A valkey-server 9.1, which lists its scripts as a module. */
    static FakeServer withScriptEngine() throws IOException {
        return new FakeServer(command -> switch (command) {
            case "info" -> bulk("redis_version:7.2.4\r\nrole:master\r\ncluster_enabled:0\r\n");
            case "psync" -> "-ERR wrong number of arguments for 'psync' command\r\n";
            case "module list" -> "*1\r\n*4\r\n" + bulk("name") + bulk("lua") + bulk("ver") + ":1\r\n";
            case "info commandstats" -> bulk("");
            case "command list filterby module lua" -> "*0\r\n";
            default -> UNKNOWN;
        });
    }

    /**
     * A redis-server whose clients run scripts.
     *
     * @param setting its {@code lua-replicate-commands}; empty if it has no such directive
     */
    static FakeServer withScripts(String version, String setting) throws IOException {
        return new FakeServer(command -> switch (command) {
            case "info" -> bulk("redis_version:" + version + "\r\nrole:master\r\ncluster_enabled:0\r\n");
            case "info commandstats" -> bulk("cmdstat_evalsha:calls=3,usec=1\r\n");
            case "psync" -> "-ERR wrong number of arguments for 'psync' command\r\n";
            case "config get lua-replicate-commands" -> setting.isEmpty()
                    ? "*0\r\n" : "*2\r\n" + bulk("lua-replicate-commands") + bulk(setting);
            default -> UNKNOWN;
        });
    }

    Address address() {
        return Address.local(door.getLocalPort());
    }

    private void accept() {
        try {
            while (true) {
                Socket client = door.accept();
                Thread.ofVirtual().start(() -> serve(client));
            }
        } catch (IOException _) {
            // closed: the test ends
        }
    }

    private void serve(Socket client) {
        try (client) {
            FrameDecoder decoder = new FrameDecoder();
            InputStream in = client.getInputStream();
            byte[] buffer = new byte[4096];
            for (int length = in.read(buffer); length >= 0; length = in.read(buffer)) {
                decoder.feed(buffer, 0, length);
                for (Frame command = decoder.next(); command != null; command = decoder.next()) {
                    String words = command.items().stream().map(Frame::text).collect(Collectors.joining(" ")).toLowerCase(Locale.ROOT);
                    client.getOutputStream().write(answers.apply(words).getBytes(StandardCharsets.ISO_8859_1));
                }
            }
        } catch (IOException _) {
            // the client has gone
        }
    }

    private static String answerWithModule(String command) {
        return switch (command) {
            case "info", "info cluster", "info default", "info replication", "info keyspace" -> bulk(
                    "redis_version:7.2.4\r\nrole:master\r\ncluster_enabled:0\r\ndb0:keys=2,expires=0,avg_ttl=0\r\n");
            case "ping" -> "+PONG\r\n";
            case "psync ? -1" -> "+FULLRESYNC " + "a".repeat(40) + " 0\r\n" + "$" + SNAPSHOT.length() + "\r\n" + SNAPSHOT;
            case "info commandstats" -> bulk(
                    "cmdstat_graph.query:calls=5,usec=1\r\ncmdstat_graph.ro_query:calls=2,usec=1\r\ncmdstat_get:calls=7,usec=1\r\n"
                    + "cmdstat_pong:calls=1,usec=1\r\n");
            case "psync" -> "-ERR wrong number of arguments for 'psync' command\r\n";
            case "module list" -> "*1\r\n*4\r\n" + bulk("name") + bulk("graph") + bulk("ver") + ":11202\r\n";
            case "randomkey" -> bulk("cpu");
            case "type cpu" -> "+graphdata\r\n";
            // the replication log follows the snapshot
            case "replconf ack 0" -> "";
            case "command info graph.query graph.ro_query pong" -> "*3\r\n" + facts("graph.query", "write")
                    + facts("graph.ro_query", "readonly") + facts("pong", "readonly");
            default -> UNKNOWN;
        };
    }

    private static String graphType() {
        String alphabet = "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789-_";
        long id = "graphdata".chars().asLongStream().reduce(0, (all, next) -> all << 6 | alphabet.indexOf((int) next)) << 10 | 8;
        return "\u0081" + new String(ByteBuffer.allocate(Long.BYTES).putLong(id).array(), StandardCharsets.ISO_8859_1);
    }

    private static String facts(String command, String flag) {
        return "*3\r\n" + bulk(command) + ":-2\r\n*2\r\n+" + flag + "\r\n+module\r\n";
    }

    private static String bulk(String text) {
        return "$" + text.length() + "\r\n" + text + "\r\n";
    }

    @Override
    public void close() throws IOException {
        door.close();
    }
}
