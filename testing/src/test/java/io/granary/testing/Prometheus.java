package io.granary.testing;

import com.google.gson.JsonElement;
import com.google.gson.JsonParser;
import io.granary.node.embedded.NodePorts;
import io.granary.slots.tier.Programs;
import java.io.IOException;
import java.net.URI;
import java.net.URLEncoder;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;

/** A real Prometheus on the loopback address. It scrapes its targets and evaluates its rules each second. */
final class Prometheus implements AutoCloseable {

    private final int port = NodePorts.next();
    private final Instant started = Instant.now();
    private final HttpClient client = HttpClient.newBuilder().version(HttpClient.Version.HTTP_1_1).build();
    private final Path log;
    private final Process process;

    /** @param targets the addresses of the job {@code granary} */
    Prometheus(Path folder, Collection<String> targets, String rules) throws IOException {
        Files.writeString(folder.resolve("alerts.yml"), rules);
        Files.writeString(folder.resolve("prometheus.yml"), """
                global: {scrape_interval: 1s, evaluation_interval: 1s}
                scrape_configs:
                  - job_name: granary
                    static_configs:
                      - targets: ['%s']
                rule_files: [alerts.yml]
                """.formatted(String.join("', '", targets)));
        log = folder.resolve("prometheus.log");
        process = new ProcessBuilder(
                Programs.find("prometheus").toString(), "--config.file=prometheus.yml", "--storage.tsdb.path=data",
                "--web.listen-address=127.0.0.1:" + port, "--log.level=debug")
                .directory(folder.toFile()).redirectErrorStream(true).redirectOutput(log.toFile()).start();
    }

    /** The labels of each series that a query finds now. */
    List<Map<String, String>> now(String query) throws IOException, InterruptedException {
        return series("query?", query);
    }

    /** The labels of each series that a query finds at any second since the start. */
    List<Map<String, String>> ever(String query) throws IOException, InterruptedException {
        return series("query_range?start=" + started + "&end=" + Instant.now() + "&step=1&", query);
    }

    private List<Map<String, String>> series(String path, String query) throws IOException, InterruptedException {
        URI uri = URI.create("http://127.0.0.1:" + port + "/api/v1/" + path + "query=" + URLEncoder.encode(query, StandardCharsets.UTF_8));
        HttpResponse<String> answer = client.send(HttpRequest.newBuilder(uri).build(), HttpResponse.BodyHandlers.ofString());
        if (answer.statusCode() != 200) {
            throw new IOException(query + ": " + answer.body());
        }
        return JsonParser.parseString(answer.body()).getAsJsonObject().getAsJsonObject("data").getAsJsonArray("result").asList().stream()
                .map(Prometheus::labels).toList();
    }

    private static Map<String, String> labels(JsonElement series) {
        return series.getAsJsonObject().getAsJsonObject("metric").entrySet().stream()
                .collect(Collectors.toMap(Map.Entry::getKey, label -> label.getValue().getAsString()));
    }

    /** The lines of the log about pages that were rejected as a whole or in part, and about rules that failed. */
    List<String> complaints() throws IOException {
        return Files.readAllLines(log).stream().filter(line -> line.matches(
                ".*(Append failed|Duplicate sample|Error on ingesting|Evaluating rule failed|Expanding alert template failed).*")).toList();
    }

    @Override
    public void close() {
        process.destroyForcibly().onExit().join();
        client.close();
    }
}
