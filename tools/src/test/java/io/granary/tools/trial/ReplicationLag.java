package io.granary.tools.trial;

import io.granary.tools.client.Connection;
import java.io.IOException;
import java.util.Arrays;
import java.util.List;

/**
 * How late a replica is when there is little traffic: one client writes to the primary, and reads the same key from the replica until
 * it finds the new value.
 *
 * @param stale the share of the writes after which the first read found the old value, in percent
 * @param medianMs from the acknowledgement of a write until a read found it
 * @param p99Ms the same, the 99th percentile
 */
record ReplicationLag(double stale, double medianMs, double p99Ms) {

    private static final int PATIENCE_MS = 10_000;
    private static final int WARM_WRITES = 3000;
    /** So many clients write one after the other, because a server may have several event loops. */
    private static final int CLIENTS = 10;

    static ReplicationLag measure(TrialNode primary, TrialNode replica, int writes) throws IOException {
        measure(primary, replica, new double[WARM_WRITES / CLIENTS]);
        double[] delaysMs = new double[writes / CLIENTS * CLIENTS];
        int stale = 0;
        for (int client = 0; client < CLIENTS; client++) {
            double[] part = new double[writes / CLIENTS];
            stale += measure(primary, replica, part);
            System.arraycopy(part, 0, delaysMs, client * part.length, part.length);
        }
        Arrays.sort(delaysMs);
        return new ReplicationLag(
                100.0 * stale / delaysMs.length, delaysMs[delaysMs.length / 2], delaysMs[delaysMs.length * 99 / 100]);
    }

    /** Fills in the delay of each write, and returns after how many of them the first read found the old value. */
    private static int measure(TrialNode primary, TrialNode replica, double[] delaysMs) throws IOException {
        int stale = 0;
        try (Connection writing = Connection.open(primary.address(), PATIENCE_MS);
                Connection reading = Connection.open(replica.address(), PATIENCE_MS)) {
            reading.callAll(List.<Object[]>of(new Object[] {"READONLY"}));   // outside a cluster this is an error without effect
            writing.call("SET", "lag", "none");
            writing.call("WAIT", 1, PATIENCE_MS);
            for (int i = 0; i < delaysMs.length; i++) {
                String value = Integer.toString(i);
                writing.call("SET", "lag", value);
                long acknowledged = System.nanoTime();
                boolean late = false;
                while (!value.equals(reading.call("GET", "lag").text())) {
                    late = true;
                }
                delaysMs[i] = (System.nanoTime() - acknowledged) / 1e6;
                stale += late ? 1 : 0;
            }
        }
        return stale;
    }
}
