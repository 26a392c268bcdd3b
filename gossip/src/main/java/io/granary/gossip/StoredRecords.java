package io.granary.gossip;

import java.util.List;

/**
 * What the nodes file says about in-sync sets.
 *
 * @param fence records of earlier terms are void
 * @param logged whether replicas may rely on in-sync sets that this primary has put into its replication log, as release 0.6 could
 */
public record StoredRecords(long fence, Intact.Mark mark, boolean logged, List<InSyncRecord> records) {}
