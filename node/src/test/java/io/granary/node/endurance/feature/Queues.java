package io.granary.node.endurance.feature;

import static io.granary.node.endurance.feature.Load.words;
import static org.assertj.core.api.Assertions.assertThat;

import io.granary.resp.Frame;
import java.io.IOException;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.stream.Stream;

/**
 * Blocked clients take jobs from lists and from a stream. They get no job that was never added. If the cluster keeps all acknowledged
 * writes, a job is lost only with the reply of a BLPOP, and only the last job before a fault is popped twice.
 */
final class Queues implements ProductionFeature {

    private final Load load;
    private final List<Queue> queues;

    /** In the requests, %1$s is the key and %2$s a job. */
    private enum Kind {
        POPPED("RPUSH %1$s %2$s", "BLPOP %1$s 1", "LRANGE %1$s 0 -1"),
        MOVED("RPUSH %1$s %2$s", "BLMOVE %1$s %1$s:taken LEFT RIGHT 1", "LRANGE %1$s 0 -1", "LRANGE %1$s:taken 0 -1"),
        STREAM("XADD %1$s * job %2$s", "XREADGROUP GROUP workers one COUNT 1 BLOCK 1000 STREAMS %1$s >",
                "XREADGROUP GROUP workers one STREAMS %1$s 0", "XREADGROUP GROUP workers one STREAMS %1$s >");

        private final String add;
        private final String take;
        /** These requests list the jobs that the cluster still has, each of them once. */
        @SuppressWarnings("ImmutableEnumChecker") // an unmodifiable list
        private final List<String> lists;

        Kind(String add, String take, String... lists) {
            this.add = add;
            this.take = take;
            this.lists = List.of(lists);
        }
    }

    Queues(Load load) {
        this.load = load;
        queues = Stream.of(Kind.values())
                .map(kind -> new Queue(kind, load.tags().get(kind.ordinal() % load.tags().size()) + kind)).toList();
    }

    @Override
    public void begin(ClusterClient client) throws IOException {
        String stream = queues.get(Kind.STREAM.ordinal()).key;
        assertThat(client.askFor(stream, words("XGROUP CREATE %s workers 0 MKSTREAM", stream)).text()).isEqualTo("OK");
        assertThat(load.safety().awaitCover(client, stream)).as("all nodes have the group").isTrue();
    }

    @Override
    public List<Worker> workers() {
        return Stream.<Worker>concat(Stream.of(client -> Load.any(queues).add(client)), queues.stream().map(queue -> queue::take)).toList();
    }

    @Override
    public void check(ClusterClient client) throws IOException {
        for (Queue queue : queues) {
            queue.check(client);
        }
    }

    private final class Queue {

        private final Kind kind;
        private final String key;
        private final Set<String> sent = new HashSet<>();
        private final Set<String> safe = new HashSet<>();
        private final Set<String> taken = new HashSet<>();
        /** The requests for a job that have got no reply. */
        private int unanswered;
        /** The jobs after which a request has failed, or has gone to another node. */
        private final Set<String> repeatable = new HashSet<>();
        private String latest = "";
        private int latestPort;

        Queue(Kind kind, String key) {
            this.kind = kind;
            this.key = key;
        }

        void add(ClusterClient client) throws IOException {
            String job = "job:" + sent.size();
            sent.add(job);
            jobs(client.askFor(key, words(kind.add, key, job)));
            if (load.safety().covers(client, key)) {
                safe.add(job);
            }
        }

        void take(ClusterClient client) throws IOException {
            unanswered++;
            boolean added = repeatable.add(latest);
            List<String> jobs = jobs(client.askFor(key, words(kind.take, key)));
            unanswered--;
            if (added && client.lastOwnerOf(key) == latestPort) {
                repeatable.remove(latest);
            }
            latestPort = client.lastOwnerOf(key);
            for (String job : jobs) {
                assertThat(taken.add(job) || (kind == Kind.POPPED && repeatable.contains(job)) || load.safety() != Safety.ACKNOWLEDGED)
                        .as("%s of %s is taken once", job, key).isTrue();
                latest = job;
            }
        }

        /** The jobs in a reply. */
        private List<String> jobs(Frame reply) {
            assertThat(reply.isError()).as("a request for %s gets %s", key, reply).isFalse();
            if (reply instanceof Frame.Array array) {
                return array.items().stream().flatMap(item -> jobs(item).stream()).toList();
            } else if (reply instanceof Frame.Bulk text && text.text().startsWith("job:")) {
                assertThat(sent.contains(text.text())).as("a client has added %s to %s", text, key).isTrue();
                return List.of(text.text());
            }
            return List.of();
        }

        void check(ClusterClient client) throws IOException {
            Set<String> kept = new HashSet<>();
            for (String request : kind.lists) {
                for (String job : jobs(client.askFor(key, words(request, key)))) {
                    assertThat(kept.add(job)).as("%s has %s once", key, job).isTrue();
                }
            }
            List<String> missing = safe.stream().filter(job -> !kept.contains(job)).toList();
            if (kind != Kind.POPPED) {
                assertThat(missing).as("the lost jobs of %s", key).isEmpty();
                return;
            }
            assertThat(missing.stream().filter(job -> !taken.contains(job))).as("the lost jobs of %s", key)
                    .hasSizeLessThanOrEqualTo(unanswered);
            if (load.safety() == Safety.ACKNOWLEDGED) {
                assertThat(kept.stream().filter(job -> taken.contains(job) && !repeatable.contains(job) && !job.equals(latest)))
                        .as("the jobs of %s that were taken and have returned", key).isEmpty();
            }
        }
    }
}
