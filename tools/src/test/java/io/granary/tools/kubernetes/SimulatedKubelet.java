package io.granary.tools.kubernetes;

import io.fabric8.kubernetes.api.model.Pod;
import io.fabric8.kubernetes.api.model.PodList;
import io.granary.tools.cluster.Deadline;
import java.io.IOException;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import org.jspecify.annotations.Nullable;

/**
 * The kubelets of all machines. They start each pod that the scheduler has placed, report its readiness, and end it when it is deleted.
 * They probe more often than the manifest asks for, so the next step of an update follows earlier than with a real kubelet.
 */
final class SimulatedKubelet implements AutoCloseable {

    private static final String PODS = ControlPlane.NAMESPACE + "/pods";
    private static final int POLL_MS = 1000;

    private final SimulatedPod.Surroundings surroundings;
    private final ControlPlane api;
    private final Map<String, SimulatedPod> running = new ConcurrentHashMap<>();
    private final Set<String> deletedUids = ConcurrentHashMap.newKeySet();
    private final Queue<Exception> failures = new ConcurrentLinkedQueue<>();
    private final ExecutorService threads = Executors.newCachedThreadPool();
    private volatile boolean toleratesCrashes;
    private volatile @Nullable RunningProgram lastJob;

    SimulatedKubelet(SimulatedPod.Surroundings surroundings) {
        this.surroundings = surroundings;
        api = surroundings.api();
    }

    void start() {
        inThread(this::watch);
    }

    private void inThread(Deadline.Step work) {
        threads.execute(() -> {
            try {
                work.take();
            } catch (IOException | RuntimeException failure) {
                failures.add(failure);
            }
        });
    }

    private void watch() throws IOException {
        Set<String> seenUids = new HashSet<>();
        while (true) {
            for (Pod pod : api.get(PODS, PodList.class).orElseThrow().getItems()) {
                String uid = pod.getMetadata().getUid();
                if (pod.getMetadata().getDeletionTimestamp() != null) {
                    deletedUids.add(uid);
                }
                if (pod.getSpec().getNodeName() != null && seenUids.add(uid)) {
                    inThread(() -> run(pod));
                }
            }
            Deadline.pause(POLL_MS);
        }
    }

    private void run(Pod manifest) throws IOException {
        try (SimulatedPod pod = new SimulatedPod(manifest, surroundings)) {
            pod.start();
            report(pod, "Running", false);
            if (manifest.getSpec().getRestartPolicy().equals("Never")) {
                finishJob(pod, manifest.getMetadata().getUid());
                return;
            }
            running.put(pod.name(), pod);
            probeUntilDeleted(pod, manifest.getMetadata().getUid());
            report(pod, "Running", false);
            running.remove(pod.name());
            pod.terminate();
            remove(pod);
        }
    }

    /** The API server itself removes a pod that is deleted after its end. */
    private void finishJob(SimulatedPod pod, String uid) throws IOException {
        lastJob = pod.program();
        Process process = pod.program().process();
        while (process.isAlive() && !deletedUids.contains(uid)) {
            Deadline.pause(POLL_MS);
        }
        pod.close();
        System.out.print(pod.name() + " has ended with status " + process.exitValue() + "\n" + pod.program().printed().indent(4));
        report(pod, process.exitValue() == 0 ? "Succeeded" : "Failed", false);
        if (deletedUids.contains(uid)) {
            remove(pod);
        }
    }

    private void remove(SimulatedPod pod) throws IOException {
        api.send("DELETE", PODS + "/" + pod.name() + "?gracePeriodSeconds=0", "");
    }

    private void probeUntilDeleted(SimulatedPod pod, String uid) throws IOException {
        boolean reported = false;
        while (!deletedUids.contains(uid)) {
            if (pod.restartIfAsked()) {
                reported = false;
                report(pod, "Running", false);
            }
            if (!toleratesCrashes) {
                pod.program().requireRunning();
            }
            if (pod.isReady() != reported) {
                reported = !reported;
                report(pod, "Running", reported);
            }
            Deadline.pause(POLL_MS);
        }
    }

    private void report(SimulatedPod pod, String phase, boolean ready) throws IOException {
        String address = pod.address() == null ? "" : """
                "podIP": "%1$s", "podIPs": [{"ip": "%1$s"}, {"$patch": "replace"}],""".formatted(pod.address());
        api.send("PATCH", PODS + "/" + pod.name() + "/status", """
                {"status": {%s "phase": "%s", "conditions": [{"type": "Ready", "status": "%s", "lastTransitionTime": "%s"}]}}
                """.formatted(address, phase, ready ? "True" : "False", Instant.now().truncatedTo(ChronoUnit.SECONDS)));
    }

    /** While this is set, a container that ends by itself stays unready, as in a crash loop. */
    void tolerateCrashes(boolean tolerated) {
        toleratesCrashes = tolerated;
    }

    /** What the Job that started last has printed so far. {@code kubectl logs} would need a real kubelet. */
    String lastJobOutput() throws IOException {
        RunningProgram job = lastJob;
        return job == null ? "" : job.printed();
    }

    /** The running pods of all StatefulSets. */
    List<SimulatedPod> pods() {
        return List.copyOf(running.values());
    }

    List<SimulatedPod> pods(String statefulSet) {
        return pods().stream().filter(pod -> pod.name().matches(statefulSet + "-\\d+")).toList();
    }

    SimulatedPod pod(String name) {
        return running.get(name);
    }

    /** A machine loses its power. When {@code meanwhile} has ended, it starts again, with its pods. */
    void loseMachine(String machine, boolean withVolumes, Deadline.Step meanwhile) throws IOException {
        List<SimulatedPod> lost = pods().stream().filter(pod -> pod.machine().equals(machine)).toList();
        for (SimulatedPod pod : lost) {
            pod.pause();
        }
        meanwhile.take();
        for (SimulatedPod pod : lost) {
            report(pod, "Running", false);
            pod.askForRestart(withVolumes);
        }
    }

    /** Fails if a container has ended by itself, or has not ended in time. */
    void check() throws IOException {
        if (!failures.isEmpty()) {
            throw new IOException(failures.peek());
        }
    }

    /** Kills all containers. */
    @Override
    public void close() {
        threads.shutdownNow();
        threads.close();
    }
}
