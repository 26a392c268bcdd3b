package io.granary.node.endurance.feature;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.util.List;

/**
 * Cuckoo filters, Count-Min sketches, Top-K lists and t-digests are as safe as other values. Each transaction adds the same number to a
 * key of each type, so all of them have to agree at the end. The play also compares replicas with their primaries, which shows whether
 * both had the same chance.
 */
final class Sketches implements Feature {

    private static final String TAG = "{sketches}:";
    private static final String FILTER = TAG + "filter";
    private static final String COUNTS = TAG + "counts";
    private static final String TOP = TAG + "top";
    private static final String DIGEST = TAG + "digest";

    private final Progress number = new Progress("the number in all sketches");

    @Override
    public void begin(ClusterClient client) throws IOException {
        client.transaction(0, TAG,
                new String[] {"CF.RESERVE", FILTER, "1000", "EXPANSION", "2"},
                new String[] {"CMS.INITBYDIM", COUNTS, "1000", "3"},
                new String[] {"TOPK.RESERVE", TOP, "10"},
                new String[] {"TDIGEST.CREATE", DIGEST});
    }

    @Override
    public List<Worker> workers() {
        return List.of(this::add);
    }

    /** After a snapshot, a replica has the t-digest of its primary only from the next merge on. The estimate causes one. */
    private void add(ClusterClient client) throws IOException {
        String text = Long.toString(number.next());
        client.transaction(0, TAG,
                new String[] {"CF.ADD", FILTER, text},
                new String[] {"CMS.INCRBY", COUNTS, text, "1"},
                new String[] {"TOPK.ADD", TOP, text},
                new String[] {"TDIGEST.ADD", DIGEST, text},
                new String[] {"TDIGEST.QUANTILE", DIGEST, "0.5"});
        number.confirm();
    }

    @Override
    public void check(ClusterClient client) throws IOException {
        String last = client.ask("TDIGEST.MAX", DIGEST).text();
        number.check(Long.parseLong(last));
        String added = client.ask("TDIGEST.RANK", DIGEST, "inf").items().getFirst().text();
        assertThat(client.ask("CMS.INFO", COUNTS).items().getLast().text()).isEqualTo(added);
        assertThat(client.ask("CF.DEBUG", FILTER).text()).contains(" items:" + added + " ");
        assertThat(client.ask("CF.EXISTS", FILTER, last).text()).isEqualTo("1");
        assertThat(client.ask("TOPK.LIST", TOP).items()).isNotEmpty();
    }
}
