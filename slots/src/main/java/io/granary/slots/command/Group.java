package io.granary.slots.command;

import java.util.Locale;
import org.jspecify.annotations.Nullable;

/** The group of a command in Redis's documentation. Most groups imply an ACL category. */
public enum Group {
    GENERIC(AclCategory.KEYSPACE),
    STRING(AclCategory.STRING),
    LIST(AclCategory.LIST),
    SET(AclCategory.SET),
    SORTED_SET(AclCategory.SORTEDSET),
    HASH(AclCategory.HASH),
    /** This group implies no category. The flag of the same name does, and some commands of the group lack the flag. */
    PUBSUB(null),
    TRANSACTIONS(AclCategory.TRANSACTION),
    CONNECTION(AclCategory.CONNECTION),
    SERVER(null),
    SCRIPTING(AclCategory.SCRIPTING),
    HYPERLOGLOG(AclCategory.HYPERLOGLOG),
    CLUSTER(null),
    GEO(AclCategory.GEO),
    STREAM(AclCategory.STREAM),
    BITMAP(AclCategory.BITMAP),
    JSON(AclCategory.JSON),
    BLOOM(AclCategory.BLOOM),
    CUCKOO(AclCategory.CUCKOO),
    CMS(AclCategory.CMS),
    TOPK(AclCategory.TOPK),
    TDIGEST(AclCategory.TDIGEST),
    ARRAY(AclCategory.ARRAY),
    VECTOR_SET(AclCategory.VECTORSET),
    PATHHASH(AclCategory.PATHHASH),
    SEARCH(AclCategory.SEARCH),
    TIMESERIES(AclCategory.TIMESERIES);

    private final @Nullable AclCategory category;

    Group(@Nullable AclCategory category) {
        this.category = category;
    }

    /** The bit of the implied ACL category; 0 if there is none. */
    long categoryBit() {
        return category == null ? 0 : category.bit();
    }

    /** The group's name in replies. */
    public String text() {
        return name().toLowerCase(Locale.ROOT).replace('_', '-');
    }
}
