package io.granary.tools.granary;

import io.granary.node.config.ConfigFileException;
import io.granary.node.config.Configuration;
import io.granary.node.system.Version;
import io.granary.tools.client.Address;
import io.granary.tools.rollout.KubernetesApi;
import io.granary.tools.rollout.Preparation;
import io.granary.tools.rollout.ReshardingMarker;
import io.granary.tools.rollout.Rollout;
import io.granary.tools.shape.Shape;
import java.io.IOException;
import java.net.URI;
import java.nio.file.Path;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.Callable;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** {@code granary rollout}: the Jobs that run before and after a StatefulSet changes. */
@Command(name = "rollout",
        description = {
            "Updates and scales a Kubernetes StatefulSet, from a Job.",
            "It evicts the outdated pods one at a time, and waits until all are ready. With --shards and --replicas, it then reshapes "
                    + "the cluster without asking. Its service account must be allowed to get the StatefulSet, list pods and create "
                    + "pods/eviction. The command is safe to repeat."})
final class RolloutCommand implements Callable<Integer> {

    private static final Pattern QUANTITY = Pattern.compile("(\\d+(?:\\.\\d+)?)(?:([kKMGT])(i?))?");

    @Parameters(paramLabel = "STATEFULSET", description = "the name of a StatefulSet in the Job's namespace")
    private String name = "";

    @Option(names = "--prepare",
            description = "run before the StatefulSet changes: check the change, and remove the pods of a scale-in from the cluster")
    private boolean prepare;

    @Option(names = "--require", paramLabel = "ANNOTATION=VALUE",
            description = "with --prepare, refuse if the StatefulSet has another value of this annotation")
    private Map<String, String> required = new LinkedHashMap<>();

    @Option(names = "--memory", paramLabel = "QUANTITY",
            description = "with --prepare, refuse to lower the memory limit to this, such as 256Mi, if the data would not fit")
    private @Nullable String memory;

    @Option(names = "--cancel-job", paramLabel = "JOB",
            description = "with --prepare, first delete this Job, which may still run an earlier rollout; needs get and delete on it")
    private @Nullable String earlierJob;

    @Option(names = "--scale", paramLabel = "PODS",
            description = "set the number of pods, after the surplus pods have left the cluster; needs patch on the StatefulSet. With "
                    + "--prepare, only lower it")
    private @Nullable Integer pods;

    @Option(names = "--check-config", description = "first read the new configuration from the standard input, and refuse an invalid one")
    private boolean checkConfig;

    @Mixin
    private ShapeOptions shapeOptions = new ShapeOptions();

    @Option(names = "--node-port", defaultValue = "6379", paramLabel = "PORT",
            description = "the client port of the pods (default: ${DEFAULT-VALUE})")
    private int port;

    @Option(names = "--service-account", paramLabel = "DIR",
            description = "the directory with the files token, ca.crt and namespace (default: where Kubernetes mounts them)")
    private Path account = Path.of("/var/run/secrets/kubernetes.io/serviceaccount");

    @Mixin
    private MoveOptions moving = new MoveOptions();

    @Mixin
    private ClusterOptions options = new ClusterOptions();

    @Override
    public Integer call() throws IOException {
        Usage.require(options.spec(), !options.nodeGiven(), "the StatefulSet names the nodes; use --node-port for their port");
        Usage.require(options.spec(), port >= 1 && port <= 65_535, "--node-port must be in 1..65535");
        Shape shape = shapeOptions.given() ? shapeOptions.shape(options.spec()) : null;
        Usage.require(options.spec(), pods == null || (shape != null && pods >= shape.dataNodes()),
                "--scale needs --shards and --replicas, and a pod for each of their nodes");
        long limitBytes = memory == null ? 0 : bytes(memory);
        if (checkConfig) {
            checkConfiguration();
        }
        Map<String, Object> facts = new LinkedHashMap<>(Map.of("ok", true));
        try (KubernetesApi api = new KubernetesApi(URI.create("https://" + apiServer()), account, options::deadline)) {
            if (prepare) {
                facts.putAll(drain(api, prepare(api, shape, limitBytes), shape));
                if (pods != null) {
                    scale(api, Math.min(pods, api.replicas(name)));
                }
            } else {
                if (pods != null) {
                    // the Job that prepares a scale-in may have been skipped
                    if (pods < api.replicas(name)) {
                        drain(api, Preparation.of(api, name, Map.of(), port, options::access, options.deadline()).orElse(null), shape);
                    }
                    scale(api, pods);
                }
                List<Address> members = restart(api, facts);
                if (shape != null && !members.isEmpty()) {
                    facts.putAll(reshape(api, members, shape));
                }
            }
        }
        options.screen().say(options.screen().good(prepare ? "The StatefulSet may change" : "All pods are up to date and ready"));
        options.screen().print(facts);
        return ExitCode.OK;
    }

    private static void checkConfiguration() throws IOException {
        try {
            Configuration.check(System.in);
        } catch (ConfigFileException refused) {
            throw new IOException("no pod was restarted, because a node would not start:" + refused.report(Version.REDIS), refused);
        }
    }

    private Map<String, Object> reshape(KubernetesApi api, List<Address> members, Shape shape) throws IOException {
        ReshardingMarker marker = new ReshardingMarker(api, name);
        Map<String, Object> facts = new ReshapeRun(options, moving.style(), ReshapeRun.Mode.EXECUTE, marker::set)
                .run(members, marker.isSet() ? shape : shape.keepingSlots());
        marker.clear();
        return facts;
    }

    /** Removes the nodes of the surplus pods from the cluster. */
    private Map<String, Object> drain(KubernetesApi api, @Nullable Preparation running, @Nullable Shape shape) throws IOException {
        if (running == null || shape == null) {
            return Map.of();
        }
        Optional<List<Address>> remaining = running.remaining(shape.dataNodes());
        return remaining.isEmpty() ? Map.of() : reshape(api, remaining.get(), shape);
    }

    private void scale(KubernetesApi api, int count) throws IOException {
        int before = api.replicas(name);
        if (before != count) {
            options.screen().sayAlways("Scaling the StatefulSet from " + before + " to " + count + " pods");
        }
        api.scale(name, count);
    }

    /** Checks the change. Returns null if the StatefulSet has no pods. */
    private @Nullable Preparation prepare(KubernetesApi api, @Nullable Shape shape, long limitBytes) throws IOException {
        if (earlierJob != null) {
            api.cancelJob(earlierJob);
        }
        Preparation preparation = Preparation.of(api, name, required, port, options::access, options.deadline()).orElse(null);
        if (preparation == null) {
            Preparation.requireNoOrphan(api, name, shape == null ? 1 : shape.dataNodes());
            return null;
        }
        preparation.requireLogin();
        if (limitBytes > 0) {
            preparation.requireCapacity(limitBytes, shape == null ? 1 : shape.shards());
        }
        return preparation;
    }

    private List<Address> restart(KubernetesApi api, Map<String, Object> facts) throws IOException {
        Rollout rollout = new Rollout(api, name, port, options.access(), options.patientAccess().timeoutMs(), options.screen()::sayAlways);
        List<Address> members = rollout.run();
        facts.put("restarted", rollout.restarted());
        return members;
    }

    private Address apiServer() {
        String host = System.getenv().getOrDefault("KUBERNETES_SERVICE_HOST", "");
        Usage.require(options.spec(), !host.isEmpty(), "KUBERNETES_SERVICE_HOST is not set: run this subcommand in a pod");
        return options.uri(host + ":" + System.getenv().getOrDefault("KUBERNETES_SERVICE_PORT", "443")).address();
    }

    private long bytes(String quantity) {
        Matcher parts = QUANTITY.matcher(quantity);
        Usage.require(options.spec(), parts.matches(), "--memory must be a quantity such as 512Mi or 2G, not " + quantity);
        int exponent = parts.group(2) == null ? 0 : 1 + "KMGT".indexOf(parts.group(2).toUpperCase(Locale.ROOT));
        return (long) (Double.parseDouble(parts.group(1)) * Math.pow("i".equals(parts.group(3)) ? 1024 : 1000, exponent));
    }
}
