package io.granary.node.replication;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.granary.node.replication.LogFeatures.Reader;
import io.granary.slots.command.FeatureLevel;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Test;

class LogFeaturesTest {

    private static final Reader OLD = new Reader(FeatureLevel.REDIS, "10.0.0.1:7004");

    private final LogFeatures features = new LogFeatures();

    @Test
    void anOlderReplicaCannotContinueInsideARowOfUnitsWithANewerOne() {
        LogFeatures ofStream = new LogFeatures();
        ofStream.use(FeatureLevel.LATEST, true, 100);
        ofStream.appended(100, 500);
        ofStream.appended(500, 900);

        assertThat(ofStream.readable(FeatureLevel.REDIS, 301)).isFalse();
        assertThat(ofStream.readable(FeatureLevel.REDIS, 501)).isTrue();
    }

    @Test
    void aCommandThatAReplicaDoesNotKnowIsRefused() {
        features.use(FeatureLevel.LATEST, false, 10);
        features.lowest(OLD);
        features.use(FeatureLevel.REDIS, false, 20);
        assertThatThrownBy(() -> features.use(FeatureLevel.LATEST, false, 20))
                .hasMessage("ERR This command needs feature level " + FeatureLevel.LATEST.number()
                        + ", but replica 10.0.0.1:7004 has level 0. Upgrade all replicas of this master first");
        features.lowest(Reader.NONE);
        features.use(FeatureLevel.LATEST, false, 30);
    }

    @Test
    void anOldReplicaContinuesOnlyAfterTheLastCommandThatItDoesNotKnow() {
        assertThat(features.readable(FeatureLevel.REDIS, 1)).isTrue();
        features.use(FeatureLevel.LATEST, false, 10);
        assertThat(features.readable(FeatureLevel.REDIS, 11)).isFalse();
        assertThat(features.readable(FeatureLevel.REDIS, 12)).isTrue();
        assertThat(features.readable(FeatureLevel.LATEST, 1)).isTrue();
    }

    /** This node cannot refuse what its primary sends, so it has to part with the replica. */
    @Test
    void aCommandOfThePrimaryIsNeverRefused() {
        AtomicInteger told = new AtomicInteger();
        features.onTooNew(_ -> told.incrementAndGet());
        features.use(FeatureLevel.LATEST, true, 10);
        assertThat(told).hasValue(0);
        features.lowest(OLD);
        features.use(FeatureLevel.LATEST, true, 10);
        assertThat(told).hasValue(1);
    }
}
