package io.granary.tools.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.charset.StandardCharsets;
import java.util.List;
import org.junit.jupiter.api.Test;

class PrefixSumsTest {

    private final PrefixSums sums = new PrefixSums(10);

    @Test
    void eachPrefixIsFollowedByTheLongerOnesThatItContains() {
        add(10, "acme:cart:1", "acme:cart:2", "acme:name");
        add(30, "bolt:log:1", "bolt:log:2");
        add(40, "bolt:user:1", "bolt:user:2");

        assertThat(rows()).containsExactly("bolt: 4 140", " bolt:user: 2 80", " bolt:log: 2 60", "acme: 3 30", " acme:cart: 2 20");
    }

    @Test
    void aPrefixThatAllKeysShareIsExtendedToWhereTheyDiffer() {
        add(10, "prod:tenant:acme:a", "prod:tenant:acme:b");
        add(20, "prod:tenant:bolt:a", "prod:tenant:bolt:b");

        assertThat(rows()).containsExactly("prod:tenant: 4 60", " prod:tenant:bolt: 2 40", " prod:tenant:acme: 2 20");
    }

    @Test
    void otherSeparatorsCountOnlyInNamesWithoutAColon() {
        add(40, "my-app:a.b");
        add(15, "img/1", "img/2");
        add(10, "{acme}x", "{acme}y");
        add(1, "plain", "");

        assertThat(rows()).containsExactly("my-app: 1 40", "img/ 2 30", "{acme} 2 20", " 2 2");
    }

    @Test
    void manyIdsDoNotDisplaceALargePrefixAndLaterSumsAreMarkedAsLowerBounds() {
        for (int id = 0; id < 1000; id++) {
            add(1, "user:" + id + ":name");
            add(5, "user:acme:" + id);
        }
        add(100, "user:late:1", "user:late:2");

        assertThat(rows()).containsExactly("user: 2002 6200", " user:acme: 1000 5000", " user:late: 2 200 or more");
    }

    private void add(long bytes, String... keys) {
        for (String key : keys) {
            sums.add(key.getBytes(StandardCharsets.UTF_8), bytes);
        }
    }

    private List<String> rows() {
        return sums.largest().stream().map(row -> " ".repeat(row.depth()) + new String(row.name(), StandardCharsets.UTF_8) + " "
                + row.keys() + " " + row.bytes() + (row.exact() ? "" : " or more")).toList();
    }
}
