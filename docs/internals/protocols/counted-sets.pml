/*
 * A model of the changes of the counted replicas within one config epoch, for the checker spin. ExclusionModelTest runs it.
 *
 * A primary with three replicas adds writes and any sets to its log. Each replica reads the log at its own speed, or stops. The voters
 * would elect any replica at any time, so only the comparison of offsets protects the writes. The model leaves out restarts, after which
 * the answer of a replica does not count.
 *
 * Each of these macros drops a rule, and the checker must then find a loss.
 * The Java test below a macro fails if the Java code gets the same change.
 *   ONLY_NEW_SET  the old set ends before enough of its replicas have read the new one
 *                 WriteQuorumTest#oneOfTwoReplicasCountsUntilTheOtherHasReadASetWithoutIt
 *   ONLY_OLD_SET  the new set counts only when the old one has ended
 *                 WriteQuorumTest#aNewSetCountsBeforeAnyReplicaHasConfirmedIt
 */

#define ALL        7
#define ENTRIES    4
#define IN(set, n) ((set) >> (n) & 1)
#define SIZE(set)  (IN(set, 0) + IN(set, 1) + IN(set, 2))

byte sets[ENTRIES + 1] = ALL;  /* the last set up to each offset of the log */
byte last;                     /* the end of the log */
byte old = ALL;                /* the set before the last change, while that is open; otherwise the present one */
byte toldAt;                   /* the offset of that change */
byte offset[3];
byte acknowledged;

#define HAVE(at)      ((offset[0] >= (at)) | (offset[1] >= (at)) << 1 | (offset[2] >= (at)) << 2)
#define TO_WRITE(set) ((SIZE(set) + 1) / 2)
#define MET(set, at)  (SIZE((set) & HAVE(at)) >= TO_WRITE(set))

#ifdef ONLY_NEW_SET
#define REACHED(at) MET(sets[last], at)
#else
#ifdef ONLY_OLD_SET
#define REACHED(at) MET(old, at)
#else
#define REACHED(at) (MET(old, at) && MET(sets[last], at))
#endif
#endif

inline tell(set) {
    d_step { last < ENTRIES && old == sets[last] && old != set -> last++; sets[last] = set; toldAt = last }
}

inline replica(n) {
    if
    :: d_step { offset[n] < last -> offset[n]++ }

    /* It counts by the last set that it has read, and too few of that set have more. So it could take over now. */
    :: d_step { IN(sets[offset[n]], n) && !MET(sets[offset[n]], offset[n] + 1) -> assert(offset[n] >= acknowledged) }
    fi
}

init {
    do
    :: d_step { last < ENTRIES -> last++; sets[last] = sets[last - 1] }
    :: tell(1) :: tell(2) :: tell(3) :: tell(4) :: tell(5) :: tell(6) :: tell(ALL)
    :: d_step { REACHED(toldAt) -> old = sets[last] }
    :: d_step { REACHED(acknowledged + 1) -> acknowledged++ }
    :: replica(0) :: replica(1) :: replica(2)
    od
}
