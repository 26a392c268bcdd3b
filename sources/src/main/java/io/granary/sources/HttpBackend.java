package io.granary.sources;

import java.io.IOException;
import java.net.URI;
import java.net.http.HttpRequest;
import java.net.http.HttpRequest.BodyPublishers;
import java.net.http.HttpResponse;
import java.net.http.HttpResponse.BodyHandler;
import java.net.http.HttpResponse.BodyHandlers;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.TimeoutException;
import org.jspecify.annotations.Nullable;

/**
 * Loads values from a web service with GET, and writes them with PUT and DELETE. Redirects are not followed: they could lead to any
 * server. The header {@value #VERSION_HEADER} has the number of a change.
 */
final class HttpBackend implements Backend {

    static final String VERSION_HEADER = "Granary-Version";

    private static final int OK = 200;
    private static final int NO_CONTENT = 204;
    private static final int REDIRECTS = 300;
    private static final int CLIENT_ERRORS = 400;
    private static final int NOT_FOUND = 404;
    private static final int GONE = 410;
    private static final int SERVER_ERRORS = 500;
    /** May mean one key or all. So a change waits, but further keys are loaded. */
    private static final int FORBIDDEN = 403;
    /** Errors of clients that do not depend on the key: a login that is not valid (401, 407), a timeout, too many requests. */
    private static final Set<Integer> OF_ALL_KEYS = Set.of(401, 407, 408, 429);

    private final SourceDefinition source;
    private final Template address;
    private final HttpConnections connections;
    private final ExecutorService threads = Executors.newVirtualThreadPerTaskExecutor();

    HttpBackend(SourceDefinition source, HttpConnections connections) {
        this.source = source;
        this.address = Template.of(source.url());
        this.connections = connections;
    }

    @Override
    public @Nullable Row load(SourceKey key) throws SourceException {
        HttpResponse<byte[]> response = send(
                request(address, key, 0).GET().build(), BodyHandlers.limiting(BodyHandlers.ofByteArray(), source.limits().valueBytes()));
        return switch (response.statusCode()) {
            case OK -> new Row.Text(response.body());
            case NO_CONTENT, NOT_FOUND, GONE -> null;
            default -> throw unexpected(response.statusCode());
        };
    }

    /** Sends all changes at the same time: they are of different keys. One without an answer does not hold up the others. */
    @Override
    public List<Outcome> write(List<Change> changes) throws SourceException {
        List<Future<Outcome>> sent = new ArrayList<>(changes.size());
        for (Change change : changes) {
            sent.add(threads.submit(() -> write(change)));
        }
        List<Outcome> outcomes = new ArrayList<>(changes.size());
        SourceException unanswered = null;
        boolean answers = false;
        try {
            for (Future<Outcome> each : sent) {
                try {
                    outcomes.add(each.get());
                    answers = true;
                } catch (ExecutionException failure) {
                    if (!(failure.getCause() instanceof SourceException reason)) {
                        throw new IllegalStateException(failure.getCause());
                    }
                    outcomes.add(new Outcome.Failed(String.valueOf(reason.getMessage())));
                    unanswered = reason;
                }
            }
        } catch (InterruptedException _) {
            sent.forEach(each -> each.cancel(true));
            Thread.currentThread().interrupt();
            throw new SourceException("the node stops");
        }
        if (unanswered != null && !answers) {
            throw unanswered;
        }
        return outcomes;
    }

    private Outcome write(Change change) throws SourceException {
        HttpRequest request;
        try {
            request = request(change);
        } catch (SourceException invalid) {
            return new Outcome.Refused(String.valueOf(invalid.getMessage()));
        }
        int status = send(request, BodyHandlers.discarding()).statusCode();
        if (status < REDIRECTS || (change.row() == null && (status == NOT_FOUND || status == GONE))) {
            return new Outcome.Written();
        }
        SourceException unexpected = unexpected(status);
        String reason = String.valueOf(unexpected.getMessage());
        return unexpected.isOfKey() && status != FORBIDDEN ? new Outcome.Refused(reason) : new Outcome.Failed(reason);
    }

    private HttpRequest request(Change change) throws SourceException {
        Template to = change.row() == null ? source.delete() : source.save();
        HttpRequest.Builder request = request(to == null ? address : to, change.key(), change.version())
                .header(VERSION_HEADER, Long.toString(change.version()));
        return (change.row() instanceof Row.Text(byte[] value)
                ? request.PUT(BodyPublishers.ofByteArray(value)) : request.DELETE()).build();
    }

    private HttpRequest.Builder request(Template to, SourceKey key, long version) throws SourceException {
        for (byte[] part : key.parts()) {
            if (new String(part, StandardCharsets.ISO_8859_1).matches("\\.{0,2}")) {
                throw new SourceException("a part of the key is empty or has only dots, which means another address in a URL", true);
            }
        }
        HttpRequest.Builder request = HttpRequest.newBuilder(URI.create(to.fill(
                name -> name.equals(Template.VERSION) ? Long.toString(version)
                        : escaped(name.equals(Template.KEY) ? key.name() : key.parts().get(Integer.parseInt(name) - 1)))));
        for (Map.Entry<String, String> header : source.headers().entrySet()) {
            request.header(header.getKey(), header.getValue());
        }
        return request;
    }

    /** Bytes as they stand in any part of a URL. */
    private static String escaped(byte[] bytes) {
        StringBuilder text = new StringBuilder(bytes.length);
        for (byte b : bytes) {
            if ((b >= 'a' && b <= 'z') || (b >= 'A' && b <= 'Z') || (b >= '0' && b <= '9')
                    || b == '-' || b == '_' || b == '.' || b == '~') {
                text.append((char) b);
            } else {
                text.append('%').append(Character.toUpperCase(Character.forDigit(b >> 4 & 0xF, 16)))
                        .append(Character.toUpperCase(Character.forDigit(b & 0xF, 16)));
            }
        }
        return text.toString();
    }

    private <T> HttpResponse<T> send(HttpRequest request, BodyHandler<T> body) throws SourceException {
        try {
            return connections.send(request, body);
        } catch (TimeoutException _) {
            throw new SourceException("no answer in " + source.times().timeout() + " ms");
        } catch (IOException failure) {
            if (String.valueOf(failure.getMessage()).contains("exceeds capacity")) {
                throw new SourceException("the value has more than " + source.limits().valueBytes() + " bytes", true);
            }
            throw new SourceException("cannot be reached: ", failure, false);
        } catch (InterruptedException _) {
            Thread.currentThread().interrupt();
            throw new SourceException("the node stops");
        }
    }

    private static SourceException unexpected(int status) {
        return new SourceException(status >= CLIENT_ERRORS || status < REDIRECTS
                ? "answered with HTTP status " + status : "answered with a redirect, which is not followed (HTTP status " + status + ")",
                status >= CLIENT_ERRORS && status < SERVER_ERRORS && !OF_ALL_KEYS.contains(status));
    }

    @Override
    public void close() {
        threads.shutdownNow();
        connections.close();
    }
}
