package io.granary.node.features.following.pair;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import org.junit.jupiter.api.Test;

class SiteCapabilitiesTest {

    private static List<String> lacks(String standby, String active) {
        return SiteCapabilities.parse(standby).lacks(SiteCapabilities.parse(active));
    }

    @Test
    void aStrongerSettingLacksNothing() {
        assertThat(lacks("cluster-promise=zones,cluster-databases=16,appendonly=yes", "cluster-promise=on,cluster-databases=2")).isEmpty();
        assertThat(lacks("cluster-promise=on", "cluster-promise=zones")).containsExactly("cluster-promise zones");
    }

    @Test
    void thePromiseStandsForItsSettings() {
        assertThat(lacks("", "cluster-promise=on,cluster-write-quorum=majority")).containsExactly("cluster-promise on");
    }

    @Test
    void eachServerNeedsAPortWithAnyNumber() {
        assertThat(lacks("standalone-port=1 0", "standalone-port=6379 6380 0 6382,tls-port=7001"))
                .containsExactly("tls-port", "standalone-port for server 2", "standalone-port for server 4");
    }

    @Test
    void eachSourceIsNeeded() {
        assertThat(lacks("source=users logs", "source=items users")).containsExactly("source items");
    }
}
