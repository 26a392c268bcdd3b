package io.granary.tools.move;

import io.granary.tools.client.Address;
import java.io.BufferedInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;

/**
 * A primary as Valkey 9 is one with {@code cluster-databases 2}: its keys, all in one slot, lie in two databases, and commands
 * about slots see the selected one. Two of them are a cluster.
 */
final class TwoDatabases implements AutoCloseable {

    private static final int SLOTS = 16384;

    private final String id;
    private final int slot;
    private final int databases;
    private final ServerSocket server;
    private final Set<Socket> clients = new HashSet<>();
    private final List<Set<String>> keys = List.of(new TreeSet<>(), new TreeSet<>());
    private TwoDatabases other;
    private boolean ownsSlot;

    /** @param letter of which its ID is made */
    private TwoDatabases(char letter, int slot, int databases) throws IOException {
        this.id = String.valueOf(letter).repeat(40);
        this.slot = slot;
        this.databases = databases;
        server = new ServerSocket(0, 50, InetAddress.getLoopbackAddress());
    }

    /** The owner of all slots, and one without slots that has so many of the databases. */
    static List<TwoDatabases> cluster(int slot, int databasesOfTheSecond) throws IOException {
        TwoDatabases first = new TwoDatabases('a', slot, 2);
        TwoDatabases second = new TwoDatabases('b', slot, databasesOfTheSecond);
        first.other = second;
        second.other = first;
        first.ownsSlot = true;
        for (TwoDatabases node : List.of(first, second)) {
            Thread.ofVirtual().start(node::accept);
        }
        return List.of(first, second);
    }

    String id() {
        return id;
    }

    Address address() {
        return new Address("127.0.0.1", server.getLocalPort());
    }

    /** The keys of a database, sorted. */
    Set<String> keys(int database) {
        return keys.get(database);
    }

    boolean ownsSlot() {
        return ownsSlot;
    }

    private void accept() {
        while (!server.isClosed()) {
            try {
                Socket client = server.accept();
                synchronized (clients) {
                    clients.add(client);
                }
                Thread.ofVirtual().start(() -> serve(client));
            } catch (IOException _) {
                // the test is over
            }
        }
    }

    private void serve(Socket client) {
        try (client) {
            InputStream in = new BufferedInputStream(client.getInputStream());
            int database = 0;
            for (String head = line(in); head != null; head = line(in)) {
                List<String> words = new ArrayList<>();
                for (int left = Integer.parseInt(head.substring(1)); left > 0; left--) {
                    int length = Integer.parseInt(line(in).substring(1));
                    words.add(new String(in.readNBytes(length), StandardCharsets.UTF_8));
                    line(in);
                }
                String reply;
                if (words.getFirst().equals("SELECT")) {
                    int wanted = Integer.parseInt(words.get(1));
                    database = wanted < databases ? wanted : database;
                    reply = wanted < databases ? "+OK\r\n" : "-ERR DB index is out of range\r\n";
                } else {
                    synchronized (TwoDatabases.class) {
                        reply = reply(words, database);
                    }
                }
                client.getOutputStream().write(reply.getBytes(StandardCharsets.UTF_8));
            }
        } catch (IOException _) {
            // the client has gone
        }
    }

    private static String line(InputStream in) throws IOException {
        StringBuilder line = new StringBuilder();
        for (int b = in.read(); b != '\n'; b = in.read()) {
            if (b < 0) {
                return null;
            }
            line.append(b == '\r' ? "" : (char) b);
        }
        return line.toString();
    }

    private String reply(List<String> words, int database) {
        return switch (words.getFirst()) {
            case "INFO" -> bulk("valkey_version:9.0.0\r\n" + keyspace());
            case "DBSIZE" -> ":" + keys.get(database).size() + "\r\n";
            case "MIGRATE" -> migrate(words, database);
            case "RESTORE" -> {
                keys.get(database).add(words.get(1));
                yield "+OK\r\n";
            }
            case "CLUSTER" -> cluster(words, database);
            default -> "-ERR unknown command\r\n";
        };
    }

    private String keyspace() {
        StringBuilder text = new StringBuilder();
        for (int i = 0; i < keys.size(); i++) {
            text.append(keys.get(i).isEmpty() ? "" : "db" + i + ":keys=" + keys.get(i).size() + ",expires=0,avg_ttl=0\r\n");
        }
        return text.toString();
    }

    private String migrate(List<String> words, int database) {
        List<String> sent = words.subList(words.indexOf("KEYS") + 1, words.size());
        int destination = Integer.parseInt(words.get(4));
        boolean any = false;
        for (String key : sent) {
            if (keys.get(database).remove(key)) {
                other.keys.get(destination).add(key);
                any = true;
            }
        }
        return any ? "+OK\r\n" : "+NOKEY\r\n";
    }

    private String cluster(List<String> words, int database) {
        return switch (words.get(1)) {
            case "INFO" -> bulk("cluster_state:ok\r\ncluster_my_epoch:" + epoch() + "\r\ncluster_current_epoch:2\r\n");
            case "MYID" -> bulk(id);
            case "NODES" -> bulk(entry(this) + other.entry(this));
            case "COUNTKEYSINSLOT" -> ":" + (isSlot(words) ? keys.get(database).size() : 0) + "\r\n";
            case "GETKEYSINSLOT" -> {
                List<String> some = isSlot(words)
                        ? keys.get(database).stream().limit(Long.parseLong(words.get(3))).toList() : List.of();
                StringBuilder reply = new StringBuilder("*" + some.size() + "\r\n");
                some.forEach(key -> reply.append(bulk(key)));
                yield reply.toString();
            }
            case "SETSLOT" -> {
                if (words.get(3).equals("NODE")) {
                    ownsSlot = words.get(4).equals(id);
                }
                yield "+OK\r\n";
            }
            default -> "-ERR unknown subcommand\r\n";
        };
    }

    private boolean isSlot(List<String> words) {
        return Integer.parseInt(words.get(2)) == slot;
    }

    private int epoch() {
        return id.charAt(0) == 'a' ? 1 : 2;
    }

    private String entry(TwoDatabases teller) {
        String all = id.charAt(0) == 'a' ? "0-" + (slot - 1) + " " + (slot + 1) + "-" + (SLOTS - 1) : "";
        return id + " 127.0.0.1:" + server.getLocalPort() + "@1 " + (this == teller ? "myself," : "") + "master - 0 0 " + epoch()
                + " connected " + all + (ownsSlot ? " " + slot : "") + "\n";
    }

    private static String bulk(String text) {
        return "$" + text.length() + "\r\n" + text + "\r\n";
    }

    @Override
    public void close() {
        try {
            server.close();
            synchronized (clients) {
                for (Socket client : clients) {
                    client.close();
                }
            }
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }
}
