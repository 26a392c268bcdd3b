package io.granary.tools.dashboard;

import static io.granary.slots.kit.Timeouts.TIMEOUT;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStream;
import java.io.InputStreamReader;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.net.http.HttpResponse.BodyHandlers;
import java.nio.charset.StandardCharsets;
import java.util.Map;
import java.util.function.Predicate;

/** Sends the requests that the page sends. */
public final class PageClient implements AutoCloseable {

    private static final ObjectMapper JSON = new ObjectMapper();

    private final HttpClient http = HttpClient.newHttpClient();
    private final String base;
    private final String token;

    PageClient(int port, String token) {
        this.base = "http://127.0.0.1:" + port;
        this.token = token;
    }

    static PageClient of(Dashboard dashboard) {
        return new PageClient(dashboard.port(), dashboard.token());
    }

    /** Opens the address that {@code granary dashboard} prints. */
    public static PageClient at(String url) {
        URI address = URI.create(url);
        return new PageClient(address.getPort(), address.getFragment());
    }

    private HttpRequest.Builder request(String path) {
        return HttpRequest.newBuilder(URI.create(base + path)).header("Authorization", "Bearer " + token).timeout(TIMEOUT);
    }

    /** The answer to a request with further headers, as name and value in turns. */
    HttpResponse<String> get(String path, String... headers) throws IOException, InterruptedException {
        HttpRequest.Builder request = request(path);
        return http.send((headers.length == 0 ? request : request.headers(headers)).build(), BodyHandlers.ofString());
    }

    /** The document that answers a request, which may also describe a problem. */
    public JsonNode read(String path) throws IOException, InterruptedException {
        return JSON.readTree(get("/api/" + path).body());
    }

    public JsonNode order(String path, Map<String, String> parameters) throws IOException, InterruptedException {
        String body = JSON.writeValueAsString(parameters);
        return JSON.readTree(http.send(request("/api/" + path).POST(HttpRequest.BodyPublishers.ofString(body)).build(),
                BodyHandlers.ofString()).body());
    }

    /** Reads the stream of events until a document of the topic fits. */
    public JsonNode await(String topic, Predicate<JsonNode> fits) throws IOException, InterruptedException {
        HttpResponse<InputStream> response = http.send(request("/api/stream").build(), BodyHandlers.ofInputStream());
        long untilNs = System.nanoTime() + TIMEOUT.toNanos();
        JsonNode last = null;
        try (BufferedReader in = new BufferedReader(new InputStreamReader(response.body(), StandardCharsets.UTF_8))) {
            String event = "";
            for (String line = in.readLine(); line != null && System.nanoTime() < untilNs; line = in.readLine()) {
                if (line.startsWith("event: ")) {
                    event = line.substring("event: ".length());
                } else if (line.startsWith("data: ") && event.equals(topic)) {
                    last = JSON.readTree(line.substring("data: ".length()));
                    if (fits.test(last)) {
                        return last;
                    }
                }
            }
        }
        throw new AssertionError("no such " + topic + " within " + TIMEOUT + "; the last one: " + last);
    }

    @Override
    public void close() {
        http.shutdownNow();
    }
}
