package io.granary.tools.surplus;

import io.granary.slots.SlotSet;

/**
 * How far the active site had received the replication log of one primary when it took over.
 *
 * @param id the replication ID
 * @param database the database that the log had selected at the offset, by its number in RDBs
 * @param slots the slots of which the active site has all changes up to the offset
 */
public record Cut(String id, long offset, int database, SlotSet slots) {}
