package io.granary.tools.client;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

class AddressTest {

    @ParameterizedTest
    @CsvSource({
        "db1:7001, db1, 7001, db1:7001",
        "[::1]:7001, ::1, 7001, [::1]:7001",
        "::1:7001, ::1, 7001, [::1]:7001",
        ":7001, 127.0.0.1, 7001, 127.0.0.1:7001",
        "7001, 127.0.0.1, 7001, 127.0.0.1:7001"})
    void anAddressHasAHostAndAPort(String text, String host, int port, String printed) {
        assertThat(Address.parse(text)).isEqualTo(new Address(host, port)).hasToString(printed);
    }

    @ParameterizedTest
    @ValueSource(strings = {"", "db1:", "db1:0", "db1:65536", "db1:7001:7002", "[db1]:7001", "db1:x"})
    void anotherTextIsRefused(String text) {
        assertThatThrownBy(() -> Address.parse(text)).isInstanceOf(IllegalArgumentException.class).hasMessage("not an address: " + text);
    }

    @ParameterizedTest
    @ValueSource(strings = {"db1", "127.0.0.1", "[::1]"})
    void aHostAloneLacksItsPort(String text) {
        assertThatThrownBy(() -> Address.parse(text)).hasMessage("not an address: " + text + " has no port; use HOST:PORT");
    }
}
