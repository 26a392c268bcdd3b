package io.granary.node.network;

import static io.granary.node.network.YoungConnections.PER_COLLECTION;
import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

class YoungConnectionsTest {

    @Test
    void onlyConnectionsThatStayOpenCauseEarlyCollections() {
        AtomicInteger collections = new AtomicInteger();
        YoungConnections young = new YoungConnections(collections::incrementAndGet);
        for (int i = 0; i < 3 * PER_COLLECTION; i++) {
            young.opened().decrementAndGet();
        }
        assertThat(collections).hasValue(0);

        List<AtomicInteger> pool = Stream.generate(young::opened).limit(3 * PER_COLLECTION).toList();
        assertThat(collections).hasValue(3);

        for (AtomicInteger replaced : pool) {
            replaced.decrementAndGet();
            young.opened();
        }
        assertThat(collections).as("after each client has reconnected").hasValue(6);
    }
}
