package io.granary.node.features.source;

import com.sun.net.httpserver.HttpExchange;
import com.sun.net.httpserver.HttpServer;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.locks.ReentrantReadWriteLock;

/** A web service whose rows, errors and delays a test decides. A row is at the path {@code /NAME}. */
public final class WebService implements AutoCloseable {

    private static final int CREATED = 201;
    private static final int NOT_FOUND = 404;
    private static final int UNAVAILABLE = 503;
    /** Changes of rows whose names begin so never succeed. */
    private static final String BROKEN = "broken";

    private final HttpServer server;
    private final ExecutorService threads = Executors.newVirtualThreadPerTaskExecutor();
    private final Map<String, String> rows = new ConcurrentHashMap<>();
    private final Map<String, Long> versions = new ConcurrentHashMap<>();
    private final List<String> history = Collections.synchronizedList(new ArrayList<>());
    private final List<String> requests = Collections.synchronizedList(new ArrayList<>());
    /** Whoever holds the write lock holds up all answers. */
    private final ReentrantReadWriteLock answers = new ReentrantReadWriteLock();
    private volatile int status;

    public WebService() {
        try {
            server = HttpServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 0);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
        server.setExecutor(threads);
        server.createContext("/", this::answer);
        server.start();
    }

    private void answer(HttpExchange exchange) throws IOException {
        String name = exchange.getRequestURI().getPath().substring(1);
        byte[] sent = exchange.getRequestBody().readAllBytes();
        requests.add(exchange.getRequestMethod() + " " + name);
        String row = rows.get(name);
        answers.readLock().lock();
        try (exchange) {
            boolean fails = name.startsWith(BROKEN) && !exchange.getRequestMethod().equals("GET");
            if (status != 0 || fails) {
                exchange.getResponseHeaders().add("Location", "http://127.0.0.1:1/");
                exchange.sendResponseHeaders(fails ? UNAVAILABLE : status, -1);
            } else if (!exchange.getRequestMethod().equals("GET")) {
                change(name, exchange.getRequestMethod(), sent,
                        Long.parseLong(exchange.getRequestHeaders().getFirst("Granary-Version")));
                exchange.sendResponseHeaders(CREATED, -1);
            } else if (row == null) {
                exchange.sendResponseHeaders(NOT_FOUND, -1);
            } else {
                byte[] body = row.getBytes(StandardCharsets.UTF_8);
                exchange.sendResponseHeaders(200, body.length == 0 ? -1 : body.length);
                exchange.getResponseBody().write(body);
            }
        } finally {
            answers.readLock().unlock();
        }
    }

    /** Takes a change, unless it is older than an earlier one. */
    private synchronized void change(String name, String method, byte[] value, long version) {
        if (versions.getOrDefault(name, 0L) >= version) {
            return;
        }
        versions.put(name, version);
        if (method.equals("PUT")) {
            rows.put(name, new String(value, StandardCharsets.UTF_8));
        } else {
            rows.remove(name);
        }
        history.add(name + "=" + rows.get(name));
    }

    /** All changes that it has taken: {@code NAME=VALUE}. */
    public List<String> history() {
        return List.copyOf(history);
    }

    /** The address of its rows, without the name of a row. */
    public String url() {
        return "http://127.0.0.1:" + server.getAddress().getPort() + "/";
    }

    public WebService row(String name, String value) {
        rows.put(name, value);
        return this;
    }

    public Map<String, String> rows() {
        return rows;
    }

    /** Answers all requests with this status; 0 for what is true. */
    void status(int ofAll) {
        status = ofAll;
    }

    /** Runs a step while no request is answered. The rows are those of the moment when a request has arrived. */
    void whileSilent(Runnable step) {
        answers.writeLock().lock();
        try {
            step.run();
        } finally {
            answers.writeLock().unlock();
        }
    }

    /** How often it was asked so: {@code "GET NAME"}. */
    int count(String request) {
        return Collections.frequency(List.copyOf(requests), request);
    }

    @Override
    public void close() {
        server.stop(0);
        threads.shutdownNow();
    }
}
