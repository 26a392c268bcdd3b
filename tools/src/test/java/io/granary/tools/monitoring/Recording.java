package io.granary.tools.monitoring;

import static java.nio.charset.StandardCharsets.UTF_8;
import static java.util.stream.Collectors.joining;

import io.granary.node.kit.Scrape;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;

/** What Prometheus would have stored of some nodes. It becomes a test for {@code promtool test rules}. */
final class Recording {

    static final int INTERVAL_SECONDS = 15;

    private static final Path RULES = Path.of("..", "deploy", "monitoring", "alerts.yml").toAbsolutePath().normalize();
    private static final int TIMEOUT_MS = 10_000;

    private final String rules;
    private final List<Map<String, Double>> rounds = new ArrayList<>();
    /** The clock of promtool begins at 0, so this time is subtracted from all timestamps. */
    private final long begunSeconds = System.currentTimeMillis() / 1000;

    Recording() throws IOException {
        rules = Files.readString(RULES);
    }

    /** Scrapes these metrics ports. For the rules, one interval passes between two calls. */
    void scrape(Collection<Integer> ports) {
        Map<String, Double> round = new HashMap<>();
        for (int port : ports) {
            String target = "{job=\"granary\",instance=\"" + port + "\"";
            Map<String, Double> samples = samples(port);
            round.put("up" + target + "}", samples.isEmpty() ? 0.0 : 1.0);
            samples.forEach((series, value) -> {
                String[] parts = series.split("\\{", 2);
                if (rules.contains(parts[0])) {
                    boolean isTime = parts[0].endsWith("_timestamp_seconds") && value > 0;
                    round.put(parts[0] + target + (parts.length == 1 ? "}" : "," + parts[1]), isTime ? value - begunSeconds : value);
                }
            });
        }
        rounds.add(round);
    }

    /** Empty if the node does not answer. */
    private static Map<String, Double> samples(int port) {
        try (Socket socket = new Socket()) {
            socket.connect(new InetSocketAddress(InetAddress.getLoopbackAddress(), port), TIMEOUT_MS);
            socket.setSoTimeout(TIMEOUT_MS);
            socket.getOutputStream().write("GET /metrics HTTP/1.0\r\n\r\n".getBytes(UTF_8));
            String[] answer = new String(socket.getInputStream().readAllBytes(), UTF_8).split("\r\n\r\n", 2);
            return answer.length == 2 && answer[0].contains(" 200 ") ? Scrape.parse(answer[1]).samples() : Map.of();
        } catch (IOException _) {
            return Map.of();
        }
    }

    /** A test that passes if these alerts have fired at some time, and no others. */
    String expecting(String... alerts) {
        String input = rounds.stream().flatMap(round -> round.keySet().stream()).distinct().sorted()
                .map(series -> "      - {series: '" + series + "', values: '" + values(series) + "'}").collect(joining("\n"));
        String expected = Stream.of(alerts).map(name -> "{labels: '{alertname=\"" + name + "\"}', value: 1}").collect(joining(", "));
        return """
                rule_files: ['%s']
                evaluation_interval: %ds
                tests:
                  - interval: %ds
                    input_series:
                %s
                    promql_expr_test:
                      - expr: group by (alertname) (last_over_time(ALERTS{alertstate="firing"}[1h]))
                        eval_time: %ds
                        exp_samples: [%s]
                """.formatted(RULES, INTERVAL_SECONDS, INTERVAL_SECONDS, input, (rounds.size() - 1) * INTERVAL_SECONDS, expected);
    }

    private String values(String series) {
        return rounds.stream().map(round -> round.get(series)).map(value -> value == null ? "stale" : value.toString())
                .collect(joining(" "));
    }
}
