package io.granary.tools.upgrade;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.granary.tools.client.Address;
import java.io.IOException;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

class RestartCommandTest {

    @ParameterizedTest
    @CsvSource({
        "10.0.0.1:7001, restart 10.0.0.1:7001 10.0.0.1 7001",
        "db-1.example.com:7001, restart db-1.example.com:7001 db-1.example.com 7001",
        "[fe80::1%eth0]:7001, restart fe80::1%eth0:7001 fe80::1%eth0 7001"})
    void thePlacesOfACommandGetTheAddress(String node, String line) throws IOException {
        assertThat(new RestartCommand("restart {node} {host} {port}").lineFor(Address.parse(node))).isEqualTo(line);
    }

    /** Nodes announce their addresses, so an address may be any text. */
    @ParameterizedTest
    @ValueSource(strings = {"$(touch x)", "`id`", "a b", "a;b", "a'b", "a\"b", "a\\b", "*", "a\nb", "-oProxyCommand=x", "~root",
            "é", "!!", ""})
    void anAddressThatAShellCouldMisreadIsRefused(String host) {
        assertThatThrownBy(() -> new RestartCommand("restart {node}").lineFor(new Address(host, 7001)))
                .isInstanceOf(IOException.class).hasMessageContaining("cluster-announce-ip");
    }

    @Test
    void otherBracesOfACommandStay() throws IOException {
        assertThat(new RestartCommand("for n in ${A} {a,b}; do x {port}; done").lineFor(Address.local(7001)))
                .isEqualTo("for n in ${A} {a,b}; do x 7001; done");
    }
}
