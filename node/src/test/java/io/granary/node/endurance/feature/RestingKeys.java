package io.granary.node.endurance.feature;

import static org.assertj.core.api.Assertions.assertThat;

import io.granary.slots.SlotTags;
import java.io.IOException;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;

/**
 * A key that was written once stays. Other clients write their keys again and again, which hides a loss. So each of their slots gets such
 * a key. One further slot has no other key, so no write hurries its data to a disk.
 */
final class RestingKeys implements Feature {

    private static final SlotTags TAGS = new SlotTags();
    private static final int REST_MS = 500;

    private final Set<String> written = new TreeSet<>();

    @Override
    public void begin(ClusterClient client) {
        client.useSlotOf("resting");
    }

    @Override
    public List<Worker> workers() {
        return List.of(this::fillNewSlot);
    }

    private void fillNewSlot(ClusterClient client) throws IOException {
        for (int slot : client.usedSlots()) {
            String key = "{" + TAGS.of(slot) + "}resting";
            if (!written.contains(key)) {
                assertThat(client.ask("SET", key, key).text()).isEqualTo("OK");
                written.add(key);
                return;
            }
        }
        Pause.ms(REST_MS);
    }

    @Override
    public void check(ClusterClient client) throws IOException {
        for (String key : written) {
            assertThat(client.ask("GET", key).text()).as("the key that rests in slot %d", ClusterClient.slotOf(key)).isEqualTo(key);
        }
    }
}
