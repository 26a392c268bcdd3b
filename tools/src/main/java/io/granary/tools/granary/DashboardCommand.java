package io.granary.tools.granary;

import com.google.common.collect.ImmutableMap;
import io.granary.tools.client.Address;
import io.granary.tools.dashboard.Dashboard;
import io.granary.tools.dashboard.Verbs;
import java.io.IOException;
import java.net.BindException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Callable;
import java.util.concurrent.CountDownLatch;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** {@code granary dashboard}: shows a cluster on a web page until the user stops it. */
@Command(name = "dashboard",
        description = {
            "Serves a live web UI for a cluster.",
            "Prints the URL, opens it in a browser, and runs until Ctrl-C. Access requires the token at the end of the URL."})
final class DashboardCommand implements Callable<Integer> {

    private static final int PORT = 7070;
    /** Where another dashboard has the usual port, the next free one of so many is taken. */
    private static final int PORTS_TRIED = 20;
    private static final String ANY_PORT = ":0";

    @Parameters(arity = "0..2", paramLabel = "HOST:PORT", description = ClusterOptions.ANY_SERVER)
    private List<String> node = List.of();

    @Option(names = "--listen", paramLabel = "ADDRESS:PORT",
            description = "the address to listen on (default: 127.0.0.1:" + PORT + ", or the next free port)")
    private @Nullable String listen;

    @Option(names = "--read-only", description = "disable actions that change the cluster")
    private boolean readOnly;

    @Option(names = "--no-browser", description = "do not open the page in the browser")
    private boolean withoutBrowser;

    @Mixin
    @SuppressWarnings("NullAway.Init")
    private ClusterOptions options;

    @Override
    public Integer call() throws IOException {
        Address place = place();
        InetAddress host = InetAddress.getByName(place.host());
        try (Dashboard dashboard = open(host, place.port(), members())) {
            String page = "http://" + new Address(place.host(), dashboard.port()) + "/#";
            String url = page + dashboard.token();
            options.screen().print(ImmutableMap.of("ok", true, "url", url));
            options.screen().say("The dashboard is at " + options.screen().strong(url) + " until Ctrl-C");
            if (!host.isLoopbackAddress()) {
                options.screen().warn("granary: the token and all data cross the network unencrypted");
            }
            if (!withoutBrowser && !options.screen().json()) {
                DesktopBrowser.open(page + dashboard.invitation());
            }
            new CountDownLatch(1).await();
        } catch (InterruptedException _) {
            Thread.currentThread().interrupt();
        }
        return ExitCode.OK;
    }

    private Address place() {
        if (listen == null) {
            return Address.local(PORT);
        }
        boolean anyPort = listen.endsWith(ANY_PORT);
        Address given = options.uri(anyPort ? listen.substring(0, listen.length() - 1) + PORT : listen).address();
        return anyPort ? new Address(given.host(), 0) : given;
    }

    /** The addresses of the nodes by their IDs. The rest of the survey is large in a large cluster, and is not kept. */
    private Map<String, Address> members() throws IOException {
        Map<String, Address> members = new LinkedHashMap<>();
        options.withServers(node).members().reports().forEach(report -> members.put(report.id(), report.address().anyNode()));
        return members;
    }

    private Dashboard open(InetAddress host, int first, Map<String, Address> members) throws IOException {
        @Nullable Verbs verbs = readOnly ? null : new ConnectedVerbs(options);
        int last = first + (listen == null ? PORTS_TRIED : 0);
        for (int port = first;; port++) {
            try {
                return new Dashboard(new InetSocketAddress(host, port), members, options.access(), verbs);
            } catch (BindException e) {
                if (port == last) {
                    throw new IOException(
                            "cannot listen on port " + first + ": " + e.getMessage() + "; --listen takes another", e);
                }
            }
        }
    }
}
