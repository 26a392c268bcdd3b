package io.granary.gossip;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

class HostPortTest {

    @Test
    void thePortFollowsTheLastColon() {
        assertThat(HostPort.split("::1:7000")).isEqualTo(new HostPort("::1", "7000", true));
        assertThat(HostPort.split(":0")).isEqualTo(new HostPort("", "0", true));
        assertThat(HostPort.split("7000")).isEqualTo(new HostPort("", "7000", false));
    }

    @Test
    void onlyAnIpv6AddressHasBrackets() {
        assertThat(HostPort.join("::1", 7000)).isEqualTo("[::1]:7000");
        assertThat(HostPort.join("node", 7000)).isEqualTo("node:7000");
        assertThat(HostPort.split("[::1]:7000").bareHost()).isEqualTo("::1");
        assertThat(HostPort.split("[:7000").bareHost()).isEqualTo("[");
    }
}
