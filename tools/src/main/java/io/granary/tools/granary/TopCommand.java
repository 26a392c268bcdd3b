package io.granary.tools.granary;

import io.granary.tools.client.Address;
import io.granary.tools.cluster.NodeReport;
import io.granary.tools.cluster.Service;
import io.granary.tools.cluster.Survey;
import java.io.IOException;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.time.LocalTime;
import java.time.ZoneId;
import java.time.format.DateTimeFormatter;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Callable;
import java.util.function.Consumer;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** {@code granary top}: shows the activity of the nodes, and updates it regularly. */
@Command(name = "top", description = "Shows the activity of each node, and updates it until you press q.")
final class TopCommand implements Callable<Integer> {

    private static final int MS_PER_SECOND = 1000;
    private static final char QUIT = 'q';
    /** The columns that a narrow terminal omits, in this order. The state is always shown. */
    private static final List<String> DISPENSABLE =
            List.of("of", "clients", "lag", "memory", "keys", "role", "slots", "ops/s");

    @Parameters(arity = "0..2", paramLabel = "HOST:PORT", description = ClusterOptions.ANY_SERVER)
    private List<String> node = List.of();

    @Option(names = {"-n", "--interval"}, defaultValue = "2", paramLabel = "SECONDS",
            description = "the refresh interval (default: ${DEFAULT-VALUE})")
    private double intervalSeconds;

    @Option(names = "--once", description = "print once and exit; implied by --json")
    private boolean once;

    @Mixin
    private ClusterOptions options = new ClusterOptions();

    @Override
    public Integer call() throws IOException {
        Usage.require(options.spec(), intervalSeconds >= 0.1 && intervalSeconds <= 86_400,
                "--interval must be in 0.1..86400");
        Seeds seeds = options.seeds(node);
        Screen screen = options.screen();
        OperationRates rates = new OperationRates(options.access());
        Survey first = seeds.withServers(options.access());
        seeds.requireAnswer(first);
        if (once || screen.json()) {
            screen.say(text(first, rates, Integer.MAX_VALUE).stripTrailing());
            screen.print(facts(first));
            return first.ok() ? ExitCode.OK : ExitCode.UNHEALTHY;
        }
        if (GranaryCli.onTerminal()) {
            try (Terminal _ = new Terminal(); FullScreen page = new FullScreen(screen)) {
                watch(first, seeds, screen, survey -> page.show(header() + text(survey, rates, Terminal.width())));
            }
        } else {
            watch(first, seeds, screen, survey -> screen.say(text(survey, rates, Integer.MAX_VALUE)));
        }
        return ExitCode.OK;
    }

    private void watch(Survey first, Seeds seeds, Screen screen, Consumer<Survey> page) throws IOException {
        try {
            page.accept(first);
            Survey last = first;
            while (screen.isRead() && !quits((long) (intervalSeconds * MS_PER_SECOND))) {
                Survey now = again(last, seeds);
                page.accept(now);
                last = now.answering().isEmpty() ? last : now;
            }
        } catch (InterruptedException _) {
            Thread.currentThread().interrupt();
        }
    }

    /** Asks each member once, at its own address. A request through a load balancer would count as a client's. */
    private Survey again(Survey last, Seeds seeds) {
        List<Address> members = last.members().answeringAddresses();
        Survey now = Survey.withServers(last.isCluster() ? members : seeds.addresses(), options.access());
        if (!now.members().answering().isEmpty()) {
            return now;
        }
        // these nodes are down, or have left the cluster; other addresses may lead to it
        Stream<Address> all = Stream.concat(seeds.addresses().stream(), last.reports().stream().map(NodeReport::address));
        return Survey.withServers(all.toList(), options.access());
    }

    /** Waits until the next update is due. Returns true if the user quits before. */
    private static boolean quits(long ms) throws IOException, InterruptedException {
        if (GranaryCli.onTerminal()) {
            return Terminal.pressed(QUIT, ms);
        }
        Thread.sleep(ms);
        return false;
    }

    private String header() {
        return "granary top  " + LocalTime.now(ZoneId.systemDefault()).format(DateTimeFormatter.ofPattern("HH:mm:ss")) + "  every "
                + intervalSeconds + " s, q quits\n\n";
    }

    private static String text(Survey survey, OperationRates rates, int width) {
        Table table = new Table("node", "role", "of", "slots", "keys", "memory", "ops/s", "clients", "lag", "state");
        long nowNs = System.nanoTime();
        long operations = 0;
        for (NodeActivity each : NodeActivity.of(survey)) {
            NodeReport report = each.report();
            long rate = rates.since(report, nowNs);
            table.row(report.address().toString(), each.role(), each.of(), each.slots(), each.keys(), each.memory(),
                    NodeActivity.shown(rate), NodeActivity.shown(report.info().number("connected_clients")), each.lag(),
                    each.state());
            operations += Math.max(0, rate);
        }
        StringWriter text = new StringWriter();
        PrintWriter out = new PrintWriter(text);
        Service service = survey.service();
        if (service.level() != Service.Level.COMPLETE || !survey.ok()) {
            wrapped(service.text(), width).forEach(out::println);
        }
        (survey.isCluster() ? table : table.without("slots")).narrowed(width, DISPENSABLE).print(out);
        out.println();
        out.println((!survey.ok() ? "not ok: " : service.level() == Service.Level.COMPLETE ? "ok: " : "")
                + Table.counted(survey.reports().size(), "node", "nodes") + ", "
                + (survey.isCluster() ? Table.grouped(survey.servedSlots()) + " slots served, " : "")
                + Table.counted(survey.keys(), "key", "keys") + ", " + Table.grouped(operations) + " ops/s");
        out.flush();
        return text.toString().lines().map(line -> line.substring(0, Math.min(width, line.length())))
                .collect(Collectors.joining("\n"));
    }

    /** The first line has the next step at its end, so a narrow terminal must not cut it. */
    static List<String> wrapped(String text, int width) {
        List<String> lines = new ArrayList<>();
        String rest = text;
        while (rest.length() > width) {
            int space = rest.lastIndexOf(' ', width);
            int end = space > 0 ? space : width;
            lines.add(rest.substring(0, end));
            rest = rest.substring(end).stripLeading();
        }
        lines.add(rest);
        return lines;
    }

    private static Map<String, Object> facts(Survey survey) {
        Map<String, Object> facts = StatusCommand.overview(survey);
        facts.put("nodes", NodeActivity.of(survey).stream().map(NodeActivity::facts).toList());
        return facts;
    }
}
