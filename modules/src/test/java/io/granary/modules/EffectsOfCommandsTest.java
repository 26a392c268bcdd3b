package io.granary.modules;

import static org.assertj.core.api.Assertions.assertThat;

import io.granary.slots.command.CallSettings;
import io.granary.slots.command.ExpiredKeys;
import io.granary.slots.command.FeatureLevel;
import io.granary.slots.command.TimeSeriesSettings;
import io.granary.slots.transcript.InProcess;
import java.util.List;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.DynamicTest;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestFactory;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** What is told to replicas of each command: as Redis 7.4 tells it. */
class EffectsOfCommandsTest {

    private static final long NOW_MS = 2_000_000_000_000L;

    /** In this order, from an empty keyspace on; the request, and what repeats it. Key {@code old} has expired. */
    private static final String STRINGS = """
            GET a                          ->
            SET a 1                        -> SET a 1
            set a 2                        -> set a 2
            GET a                          ->
            SET a 3 NX                     ->
            SET a 3 XX                     -> SET a 3 XX
            SET a 4 GET                    -> SET a 4
            SET a 4 get XX GET KEEPTTL     -> SET a 4 XX KEEPTTL
            SET a 4 NX GET                 ->
            SET GET GET GET                -> SET GET GET
            SET a v EX 10                  -> SET a v PXAT 2000000010000
            SET a v PX 11 XX GET           -> SET a v PXAT 2000000000011
            SET a v EXAT 2000000100        -> SET a v PXAT 2000000100000
            SET a v PXAT 2000000000012     -> SET a v PXAT 2000000000012
            SET a v XX GET PXAT 2000000000012 -> SET a v XX GET PXAT 2000000000012
            SET a v KEEPTTL                -> SET a v KEEPTTL
            SET a v EX 0                   ->
            SET a w IFEQ x                 ->
            SET a w IFEQ v                 -> SET a w
            SET a get IFNE get GET KEEPTTL -> SET a get KEEPTTL
            SET a v IFEQ get PXAT 2000000000012 -> SET a v PXAT 2000000000012
            SET a w IFEQ v EX 10           -> SET a w PXAT 2000000010000
            SET a v IFDNE 0000000000000000 -> SET a v
            MSETEX 1 a v                   -> SET a v
            MSETEX 2 a 1 b 2 EX 10         -> MULTI; SET a 1 PXAT 2000000010000; SET b 2 PXAT 2000000010000; EXEC
            MSETEX 2 a 1 b 2 KEEPTTL       -> MULTI; SET a 1 KEEPTTL; SET b 2 KEEPTTL; EXEC
            MSETEX 2 a 1 new 2 XX          ->
            DELIFEQ b 1                    ->
            DELIFEQ b 2                    -> DEL b
            DELEX a IFEQ 2                 ->
            DELEX a IFNE 2                 -> DEL a
            DELEX a                        ->
            DIGEST a                       ->
            SET a v                        -> SET a v
            SET old v PXAT 1               -> SET old v PXAT 1
            SET old w XX                   -> DEL old
            SETEX a 10 v                   -> SET a v PXAT 2000000010000
            PSETEX a 10 v                  -> SET a v PXAT 2000000000010
            SETNX a v                      ->
            SETNX b v                      -> SETNX b v
            GETSET b w                     -> SET b w
            GETSET c w                     -> SET c w
            GETDEL c                       -> DEL c
            GETDEL c                       ->
            GETEX b                        ->
            GETEX b EX 10                  -> PEXPIREAT b 2000000010000
            GETEX b PX 10                  -> PEXPIREAT b 2000000000010
            GETEX b EXAT 2000000001        -> PEXPIREAT b 2000000001000
            GETEX b PXAT 2000000000010     -> PEXPIREAT b 2000000000010
            GETEX b PERSIST                -> PERSIST b
            GETEX b PERSIST                ->
            GETEX b PXAT 10                -> DEL b
            MSET a 1 b 2                   -> MSET a 1 b 2
            MSETNX a 1 c 2                 ->
            MSETNX c 1 d 2                 -> MSETNX c 1 d 2
            INCR a                         -> INCR a
            DECR a                         -> DECR a
            INCRBY a 5                     -> INCRBY a 5
            DECRBY a 5                     -> DECRBY a 5
            INCRBYFLOAT a 0.5              -> SET a 1.5 KEEPTTL
            INCRBYFLOAT new 3e2            -> SET new 300 KEEPTTL
            INCR a                         ->
            APPEND a x                     -> APPEND a x
            APPEND a ""                    -> APPEND a \s
            SETRANGE a 1 yy                -> SETRANGE a 1 yy
            SETRANGE a 1 ""                ->
            STRLEN a                       ->
            GETRANGE a 0 -1                ->
            """;

    private static final String BITS = """
            SETBIT a 7 1                   -> SETBIT a 7 1
            SETBIT a 7 1                   ->
            SETBIT a 9 0                   -> SETBIT a 9 0
            BITCOUNT a                     ->
            BITOP NOT b a                  -> BITOP NOT b a
            BITOP AND b x                  -> BITOP AND b x
            BITOP AND b x                  ->
            SET b q                        -> SET b q
            SET c A                        -> SET c A
            BITOP DIFF d b c               -> SET d 0
            BITOP ONE d x x                -> DEL d
            BITOP ONE d x x                ->
            BITFIELD a GET u8 0            ->
            BITFIELD a SET u8 0 1          ->
            BITFIELD a INCRBY u8 0 1       -> BITFIELD a INCRBY u8 0 1
            BITFIELD a OVERFLOW FAIL INCRBY u8 0 300 ->
            BITFIELD new OVERFLOW FAIL INCRBY u8 8 300 -> BITFIELD new OVERFLOW FAIL INCRBY u8 8 300
            PFADD h a b                    -> PFADD h a b
            PFADD h a                      ->
            PFCOUNT h                      -> PFCOUNT h
            PFCOUNT h                      ->
            PFCOUNT h x                    ->
            PFMERGE h                      -> PFMERGE h
            PFDEBUG TODENSE h              -> PFDEBUG TODENSE h
            PFDEBUG TODENSE h              ->
            """;

    private static final String KEYS = """
            MSET a 1 b 2 c 3               -> MSET a 1 b 2 c 3
            DEL a x b                      -> DEL a x b
            DEL a x b                      ->
            UNLINK c x                     -> UNLINK c x
            SET a 1                        -> SET a 1
            EXPIRE a 10                    -> PEXPIREAT a 2000000010000
            EXPIRE a 10 NX                 ->
            expire a 20 gt                 -> PEXPIREAT a 2000000020000 gt
            PEXPIRE a 5                    -> PEXPIREAT a 2000000000005
            EXPIREAT a 2000000001 XX       -> PEXPIREAT a 2000000001000 XX
            PEXPIREAT a 2000000001001      -> PEXPIREAT a 2000000001001
            pexpireat a 2000000001002      -> pexpireat a 2000000001002
            EXPIRE x 10                    ->
            PERSIST a                      -> PERSIST a
            PERSIST a                      ->
            EXPIRE a -1                    -> DEL a
            SET a 1                        -> SET a 1
            PEXPIREAT a 1 NX               -> DEL a
            TTL a                          ->
            SET a 1                        -> SET a 1
            RENAME a a                     ->
            RENAME a b                     -> RENAME a b
            RENAMENX b b                   ->
            RENAMENX b c                   -> RENAMENX b c
            RENAME x y                     ->
            COPY c d                       -> COPY c d
            COPY c d                       ->
            COPY c d REPLACE               -> COPY c d REPLACE
            COPY c d DB 1                  -> COPY c d DB 1
            MOVE c 1                       -> MOVE c 1
            MOVE d 1                       ->
            TOUCH d                        ->
            EXISTS d                       ->
            OBJECT FREQ d                  ->
            """;

    private static final String EXPIRED = """
            SET old v PXAT 1               -> SET old v PXAT 1
            GET old                        -> DEL old
            GET old                        ->
            MSET a 1 b 2                   -> MSET a 1 b 2
            SET old v PXAT 1               -> SET old v PXAT 1
            SET old w                      -> MULTI; DEL old; SET old w; EXEC
            SET old v PXAT 1               -> SET old v PXAT 1
            INCR old                       -> MULTI; DEL old; INCR old; EXEC
            SET old v PXAT 1               -> SET old v PXAT 1
            DEL old                        -> DEL old
            SET old v PXAT 1               -> SET old v PXAT 1
            DEL old a                      -> MULTI; DEL old; DEL old a; EXEC
            SET old v PXAT 1               -> SET old v PXAT 1
            EXPIRE old 10                  -> DEL old
            SET old v PXAT 1               -> SET old v PXAT 1
            MGET old b old                 -> DEL old
            SET old v PXAT 1               -> SET old v PXAT 1
            TTL old                        -> DEL old
            SET old v PXAT 1               -> SET old v PXAT 1
            SET b w EX 10 GET              -> SET b w PXAT 2000000010000
            RENAME b old                   -> MULTI; DEL old; RENAME b old; EXEC
            SET old v PXAT 1               -> SET old v PXAT 1
            SELECT 1                       ->
            SET old v PXAT 1               -> SELECT 1; SET old v PXAT 1
            SELECT 0                       ->
            SET other 1                    -> SELECT 0; SET other 1
            COPY other old DB 1            -> MULTI; SELECT 1; DEL old; SELECT 0; COPY other old DB 1; EXEC
            SCAN 0                         -> DEL old
            SET old 1 PXAT 1               -> SET old 1 PXAT 1
            SCAN 0 TYPE hash               -> DEL old
            SET old v PXAT 1               -> SET old v PXAT 1
            KEYS *                         ->
            DBSIZE                         ->
            DEL other                      -> DEL other
            RANDOMKEY                      -> DEL old
            SET old v PXAT 1               -> SET old v PXAT 1
            INCRBY old foo                 ->
            LCS old old                    -> DEL old
            """;

    private static final String SORTED_SETS = """
            ZADD z 1 a 2 b 3 c 4 d 5 e     -> ZADD z 1 a 2 b 3 c 4 d 5 e
            ZADD z 1 a                     ->
            ZADD z INCR 1.5 a              -> ZADD z INCR 1.5 a
            ZINCRBY z 1 b                  -> ZINCRBY z 1 b
            ZINCRBY z 0 b                  ->
            ZPOPMIN z                      -> ZPOPMIN z
            ZMPOP 2 missing z MAX COUNT 9  -> ZPOPMAX z 4
            ZMPOP 1 z MAX                  ->
            GEOADD g CH 13 38 a 15 37 b    -> zadd g CH 3479065152021743 a 3476504601741708 b
            GEOADD g 13 38 a               ->
            GEOSEARCHSTORE z g FROMLONLAT 13 38 BYRADIUS 1 km -> GEOSEARCHSTORE z g FROMLONLAT 13 38 BYRADIUS 1 km
            GEORADIUS g 13 38 1 km         ->
            GEORADIUS g 13 38 1 km STORE z -> GEORADIUS g 13 38 1 km STORE z
            GEORADIUS g 13 38 1 km STOREDIST STORE STORE z -> GEORADIUS g 13 38 1 km STOREDIST STORE STORE z
            ZUNIONSTORE z 1 missing        -> ZUNIONSTORE z 1 missing
            ZUNIONSTORE z 1 missing        ->
            ZRANGESTORE z g 0 0            -> ZRANGESTORE z g 0 0
            ZREM g a x                     -> ZREM g a x
            ZREM g x                       ->
            ZREMRANGEBYRANK g 0 5          -> ZREMRANGEBYRANK g 0 5
            """;

    private static final String WHOLE = """
            FLUSHALL                       -> FLUSHALL
            flushdb async                  -> flushdb async
            SET a 1                        -> SET a 1
            FLUSHDB SYNC                   -> FLUSHDB SYNC
            FLUSHALL now                   ->
            SWAPDB 0 1                     -> SWAPDB 0 1
            SWAPDB 1 1                     -> SWAPDB 1 1
            SWAPDB 0 99                    ->
            """;

    private static final String GROUPS = """
            XADD s 1-0 a 1                 -> XADD s 1-0 a 1
            XADD s 2-0 a 2                 -> XADD s 2-0 a 2
            XGROUP CREATE s g 0            -> XGROUP CREATE s g 0
            XREADGROUP GROUP g a COUNT 1 STREAMS s > -> MULTI; XCLAIM s g a 0 1-0 TIME 2000000000000 RETRYCOUNT 1 FORCE JUSTID \
            LASTID 1-0; XGROUP SETID s g 1-0 ENTRIESREAD 1; EXEC
            XREADGROUP GROUP g a STREAMS s 0 ->
            XREADGROUP GROUP g b NOACK STREAMS s > -> MULTI; XGROUP CREATECONSUMER s g b; \
            XGROUP SETID s g 2-0 ENTRIESREAD 2; EXEC
            XREADGROUP GROUP g b STREAMS s > ->
            XREADGROUP GROUP g c STREAMS s > -> XGROUP CREATECONSUMER s g c
            XPENDING s g                   ->
            XACK s g 9-0                   ->
            XACK s g 1-0 9-0               -> XACK s g 1-0 9-0
            XCLAIM s g b 0 1-0 2-0 IDLE 5 FORCE RETRYCOUNT 3 -> MULTI; XCLAIM s g b 0 1-0 TIME 1999999999995 RETRYCOUNT 3 FORCE \
            JUSTID LASTID 2-0; XCLAIM s g b 0 2-0 TIME 1999999999995 RETRYCOUNT 3 FORCE JUSTID LASTID 2-0; EXEC
            XCLAIM s g b 10 1-0            ->
            XCLAIM s g d 0 9-0             -> XGROUP CREATECONSUMER s g d
            XCLAIM s g d 0 9-0 LASTID 5-0  -> XGROUP SETID s g 5-0 ENTRIESREAD 2
            XDEL s 1-0                     -> XDEL s 1-0
            XAUTOCLAIM s g c 0 0           -> MULTI; XCLAIM s g b 0 1-0 TIME 1999999999995 RETRYCOUNT 3 FORCE JUSTID \
            LASTID 5-0; XCLAIM s g c 0 2-0 TIME 2000000000000 RETRYCOUNT 4 FORCE JUSTID LASTID 5-0; EXEC
            XACKDEL s g ACKED IDS 1 2-0    -> XACKDEL s g ACKED IDS 1 2-0
            XACKDEL s g IDS 1 2-0          ->
            XDELEX s IDS 1 2-0             ->
            XGROUP DELCONSUMER s g x       ->
            XGROUP DELCONSUMER s g c       -> XGROUP DELCONSUMER s g c
            XGROUP DESTROY s g             -> XGROUP DESTROY s g
            XGROUP DESTROY s g             ->
            """;

    private static final String STREAMS_FOR_OLDER_REPLICAS = """
            XADD s KEEPREF 1-* a 1         -> XADD s 1-0 a 1
            XADD s ACKED MAXLEN 9 2 a 2    -> XADD s 2-0 a 2
            XADD s 3-0 a 3                 -> XADD s 3-0 a 3
            XGROUP CREATE s g $            -> XGROUP CREATE s g $
            XCLAIM s g c 0 2 FORCE JUSTID RETRYCOUNT 1 -> XCLAIM s g c 0 2-0 TIME 2000000000000 RETRYCOUNT 1 FORCE JUSTID LASTID 3-0
            XADD s ACKED MAXLEN 0 4 a 4    -> MULTI; XADD s 4-0 a 4; XDEL s 3-0; XSETID s 4-0 MAXDELETEDID 0-1; XTRIM s MAXLEN 2; EXEC
            XTRIM s MAXLEN 0 ACKED         ->
            XDELEX s ACKED IDS 2 2 4       ->
            XDELEX s IDS 2 2 9             -> XDEL s 2-0
            XDELEX s DELREF IDS 1 2        -> XACK s g 2-0
            XCLAIM s g c 0 4 FORCE JUSTID RETRYCOUNT 1 -> XCLAIM s g c 0 4-0 TIME 2000000000000 RETRYCOUNT 1 FORCE JUSTID LASTID 3-0
            XACKDEL s g IDS 1 4            -> MULTI; XACK s g 4-0; XDEL s 4-0; EXEC
            """;

    /** Commands of Redis 8 and Valkey 9, which replicas get as commands of Redis 7.4 where that is possible. */
    private static final String NEWER = """
            RPUSH s 1 2 3 4 5              -> RPUSH s 1 2 3 4 5
            LMOVEM s d LEFT LEFT COUNT 3 OBO -> MULTI; LPOP s 3; LPUSH d 1 2 3; EXEC
            LMOVEM s d RIGHT LEFT COUNT 9 BULK -> MULTI; RPOP s 2; LPUSH d 5 4; EXEC
            LMOVEM s d LEFT LEFT           ->
            LMOVEM d d LEFT LEFT COUNT 2 BULK ->
            PEXPIREAT d 2000000000009      -> PEXPIREAT d 2000000000009
            BLMOVEM d d LEFT LEFT 0 EXACTLY 5 OBO -> MULTI; LPOP d 5; LPUSH d 4 5 3 2 1; PEXPIREAT d 2000000000009; EXEC
            RPUSH k 1                      -> RPUSH k 1
            BLESS SET k NO-EVICT           -> BLESS SET k NO-EVICT
            LMOVEM k k LEFT RIGHT          -> MULTI; LPOP k 1; RPUSH k 1; BLESS SET k NO-EVICT; EXEC
            BLMOVEM d s LEFT RIGHT 0       -> MULTI; LPOP d 1; RPUSH s 1; EXEC
            ZADD z 1 a 2 b 3 c             -> ZADD z 1 a 2 b 3 c
            ZMOVE z y MAX COUNT 2          -> MULTI; ZREM z c b; ZADD y 3 c 2 b; EXEC
            ZMOVE z y BYSCORE 5 6          ->
            ZMOVEMEMBER y z MEMBERS 1 b    -> MULTI; ZREM y b; ZADD z 2 b; EXEC
            BZMOVE y z MIN 0               -> MULTI; ZREM y c; ZADD z 3 c; EXEC
            ZUNIONSTORE u 2 z z AGGREGATE COUNT -> MULTI; DEL u; ZADD u 2 a 2 b 2 c; EXEC
            ZINTERSTORE u 2 z missing AGGREGATE COUNT -> DEL u
            ZINTERSTORE u 2 z missing AGGREGATE COUNT ->
            GEOADD g 14 38 x               -> zadd g 3479107959090919 x
            GEOSEARCHSTORE u g BYPOLYGON 3 13 37 16 37 14 40 -> MULTI; DEL u; ZADD u 3479107959090919 x; EXEC
            INCREX i                       -> SET i 1 KEEPTTL
            INCREX i UBOUND 1              ->
            INCREX i EX 10                 -> SET i 2 PXAT 2000000010000
            INCREX i EX 5 ENX              -> SET i 3 KEEPTTL
            INCREX i BYFLOAT 0.5 PERSIST   -> SET i 3.5
            INCREX i BYFLOAT 1 PXAT 1      -> DEL i
            XADD t 1-0 a 1                 -> XADD t 1-0 a 1
            XGROUP CREATE t g 0            -> XGROUP CREATE t g 0
            XNACK t g FAIL IDS 1 1-0       ->
            XNACK t g FAIL IDS 1 1-0 FORCE -> XCLAIM t g  0 1-0 TIME 1 RETRYCOUNT 0 FORCE JUSTID LASTID 0-0
            XNACK t g FATAL IDS 1 1-0      -> XCLAIM t g  0 1-0 TIME 2 RETRYCOUNT 9223372036854775807 FORCE JUSTID LASTID 0-0
            XADD t MAXLEN ~ 9 IDMP p i * a 2 -> MULTI; XADD t MAXLEN = 2 2000000000000-0 a 2; \
            XIDMPRECORD t p i 2000000000000-0; EXEC
            XADD t IDMP p i * a 2          ->
            XCFGSET t IDMP-MAXSIZE 100     ->
            XCFGSET t IDMP-MAXSIZE 5       -> XCFGSET t IDMP-MAXSIZE 5
            XIDMPRECORD t p j 2000000000000-0 -> XIDMPRECORD t p j 2000000000000-0
            XIDMPRECORD t p j 2000000000000-0 ->
            """;

    private static final String EXPIRING_MEMBERS = """
            SADD s a b c d                 -> SADD s a b c d
            SEXPIRE s 10 MEMBERS 3 a x b   -> SPEXPIREAT s 2000000010000 MEMBERS 2 a b
            SEXPIRE s 10 NX MEMBERS 1 a    ->
            SPEXPIRE s 5 MEMBERS 1 a lt    -> SPEXPIREAT s 2000000000005 LT MEMBERS 1 a
            SEXPIREAT s 1 MEMBERS 2 a x    -> SREM s a
            SPERSIST s MEMBERS 2 b c       -> SPERSIST s MEMBERS 2 b c
            SPERSIST s MEMBERS 2 b c       ->
            STTL s MEMBERS 1 b             ->
            SADDEX s EX 10 MEMBERS 2 b e   -> SADDEX s PXAT 2000000010000 MEMBERS 2 b e
            SADDEX s MEMBERS 1 b KEEPTTL   -> SADDEX s KEEPTTL MEMBERS 1 b
            SADDEX s MNX MEMBERS 1 b       ->
            SADDEX s MXX MEMBERS 1 b       -> SADDEX s MEMBERS 1 b
            SADDEX s PXAT 1 MEMBERS 2 b x  -> SREM s b
            SMOVE s t e                    -> SMOVE s t e
            SUNIONSTORE u s t              -> SUNIONSTORE u s t
            SPOP u 9                       -> DEL u
            SPEXPIREAT t 1 MEMBERS 1 e     -> SREM t e
            EXISTS t                       ->
            """;

    /** Members that have expired, but that housekeeping has not removed yet. */
    private static final String EXPIRED_MEMBERS = """
            SADD s a                       -> MULTI; SREM s a; SADD s a; EXEC
            SPTTL s MEMBERS 1 a            ->
            SREM s b                       -> SREM s b
            SMEMBERS s                     ->
            SMOVE s t c                    ->
            SUNIONSTORE u s                -> MULTI; SREM s d; SREM s c; SUNIONSTORE u s; EXEC
            """;

    private static final String EXPIRING_SCORED_MEMBERS = """
            ZADD z 1 a 2 b 3 c 4 d         -> ZADD z 1 a 2 b 3 c 4 d
            ZEXPIRE z 10 MEMBERS 3 a x b   -> ZPEXPIREAT z 2000000010000 MEMBERS 2 a b
            ZEXPIREAT z 1 MEMBERS 2 a x    -> ZREM z a
            ZPERSIST z MEMBERS 2 b c       -> ZPERSIST z MEMBERS 2 b c
            ZADDEX z EX 10 MEMBERS 2 1 b 2 e -> ZADDEX z PXAT 2000000010000 MEMBERS 2 1 b 2 e
            ZADDEX z MEMBERS 1 1 b KEEPTTL -> ZADDEX z KEEPTTL MEMBERS 1 1 b
            ZADDEX z PXAT 1 MEMBERS 2 1 b 1 x -> ZREM z b
            ZMOVEMEMBER z y MEMBERS 1 e    -> MULTI; ZREM z e; ZADD y 2 e; ZPEXPIREAT y 2000000010000 MEMBERS 1 e; EXEC
            ZADD z 5 e                     -> ZADD z 5 e
            ZMOVEMEMBER z y MEMBERS 1 e    -> MULTI; ZREM z e; ZADD y 5 e; ZPERSIST y MEMBERS 1 e; EXEC
            ZPEXPIRE y 5 MEMBERS 1 e       -> ZPEXPIREAT y 2000000000005 MEMBERS 1 e
            ZUNIONSTORE u 1 y AGGREGATE COUNT -> MULTI; DEL u; ZADD u 1 e; ZPEXPIREAT u 2000000000005 MEMBERS 1 e; EXEC
            LIMIT u MAXLEN 7               -> LIMIT u MAXLEN 7
            GETLIMIT u                     ->
            ZUNIONSTORE u 1 u AGGREGATE COUNT -> MULTI; DEL u; ZADD u 1 e; ZPEXPIREAT u 2000000000005 MEMBERS 1 e; LIMIT u MAXLEN 7; EXEC
            LIMIT u NONE                   -> LIMIT u NONE
            """;

    /** Members that have expired, but that housekeeping has not removed yet. */
    private static final String EXPIRED_SCORED_MEMBERS = """
            ZSCORE z a                     ->
            ZCARD z                        ->
            ZADD z 5 a                     -> MULTI; ZREM z a; ZREM z b; ZADD z 5 a; EXEC
            ZRANGE y 0 -1                  -> MULTI; ZREM y a; ZREM y b; EXEC
            ZUNIONSTORE u 2 x z            -> MULTI; ZREM x a; ZREM x b; ZUNIONSTORE u 2 x z; EXEC
            """;

    /** Replicas still see all that has expired: member a of s, field a of h, key weight:b, and the only field of user:b. */
    private static final String EXPIRED_ARGUMENTS = """
            SPERSIST s MEMBERS 2 a b       -> SPERSIST s MEMBERS 1 b
            HPERSIST h FIELDS 3 b a x      -> HPERSIST h FIELDS 2 b x
            SORT s ALPHA                   ->
            SORT s ALPHA STORE d           -> MULTI; SREM s a; SORT s ALPHA STORE d; EXEC
            SORT s BY weight:* STORE d     -> MULTI; DEL weight:b; SORT s BY weight:* STORE d; EXEC
            SORT s ALPHA GET user:*->f STORE d -> MULTI; HDEL user:b f; SORT s ALPHA GET user:*->f STORE d; EXEC
            EXISTS user:b                  ->
            """;

    private static final String SKETCHES = """
            CF.RESERVE c 2 BUCKETSIZE 1 EXPANSION 0 -> CF.RESERVE c 2 BUCKETSIZE 1 EXPANSION 0
            CF.INSERT c ITEMS a b c d      -> CF.INSERT c ITEMS a b c d
            CF.ADD c e                     ->
            CF.ADDNX c a                   ->
            CF.DEL c none                  ->
            CF.DEL c a                     -> CF.DEL c a
            CF.COMPACT c                   -> CF.COMPACT c
            CMS.INITBYPROB m 0.1 0.1       -> CMS.INITBYPROB m 0.1 0.1
            CMS.INCRBY m a 4294967296      -> CMS.INCRBY m a 4294967296
            CMS.MERGE m 2 m m              ->
            TOPK.RESERVE k 1               -> TOPK.RESERVE k 1
            TOPK.INCRBY k a 1 b x c 1      -> TOPK.INCRBY k a 1
            TOPK.INCRBY k b x              ->
            """;

    private static final String BLOOM_FILTERS = """
            BF.RESERVE b 0.01 100          -> BF.RESERVE b 0.01 100
            BF.RESERVE b 0.01 100          ->
            BF.ADD b x                     -> BF.ADD b x
            BF.ADD b x                     ->
            BF.MADD b x y                  -> BF.MADD b x y
            BF.EXISTS b x                  ->
            BF.INSERT full CAPACITY 1 NONSCALING ITEMS x y z -> BF.INSERT full CAPACITY 1 NONSCALING ITEMS x
            BF.INSERT full ITEMS x y       ->
            BF.INSERT none NOCREATE ITEMS x ->
            BF.INSERT ends CAPACITY 1 ERROR 1e-323 ITEMS x y x z -> BF.INSERT ends CAPACITY 1 ERROR 1e-323 ITEMS x
            BF.SCANDUMP b 0                ->
            BF.LOADCHUNK b 2 x             -> BF.LOADCHUNK b 2 x
            BF.LOADCHUNK b 9999 x          ->
            DEL b                          -> DEL b
            """;

    private static final String ARRAYS = """
            ARSET a 0 x y                  -> ARSET a 0 x y
            ARMSET a 5 z 6 z               -> ARMSET a 5 z 6 z
            ARINSERT a x                   -> ARINSERT a x
            ARRING a 3 x                   -> ARRING a 3 x
            ARSEEK a 1                     -> ARSEEK a 1
            ARSEEK none 1                  ->
            ARDEL a 9                      ->
            ARDEL a 0 9                    -> ARDEL a 0 9
            ARDELRANGE a 8 9               ->
            ARDELRANGE a 0 9               -> ARDELRANGE a 0 9
            EXISTS a                       ->
            SET a 1                        -> SET a 1
            PHSET p /a FXX FIELDS 1 f 1    ->
            PHSET p /a FNX FIELDS 1 f 1    -> PHSET p /a FNX FIELDS 1 f 1
            PHMSET p /a FIELDS 1 g 2 /b FIELDS 1 f 3 -> PHMSET p /a FIELDS 1 g 2 /b FIELDS 1 f 3
            PHDEL p /a x                   ->
            PHDEL p /a f                   -> PHDEL p /a f
            PHPATHDEL p /c WITHSUBPATHS    ->
            PHPATHDEL p / WITHSUBPATHS     -> PHPATHDEL p / WITHSUBPATHS
            EXISTS p                       ->
            BLESS SET a NO-EVICT           -> BLESS SET a NO-EVICT
            BLESS SET a NO-EVICT           ->
            BLESS CLEAR a NO-EVICT         -> BLESS CLEAR a NO-EVICT
            BLESS CLEAR a NO-EVICT         ->
            MOVE a 1 REPLACE               -> MOVE a 1
            SET a 2                        -> SET a 2
            MOVE a 1                       ->
            """;

    private static final String COMPRESSED_BITMAPS = """
            SETBIT b 1 1                   -> MULTI; BITCONVERT b; SETBIT b 1 1; EXEC
            SETBIT b 1 1                   ->
            SETBIT b 9 0                   -> SETBIT b 9 0
            SET s 1                        -> SET s 1
            GETBIT s 2                     ->
            BITFIELD s GET u8 0            ->
            SETBIT s 2 1                   -> MULTI; BITCONVERT s; SETBIT s 2 1; EXEC
            BITFIELD f OVERFLOW FAIL SET u2 0 9 -> MULTI; BITCONVERT f; BITFIELD f OVERFLOW FAIL SET u2 0 9; EXEC
            BITFIELD f SET u2 0 0          ->
            BITFIELD f SET u2 0 1          -> BITFIELD f SET u2 0 1
            SET s 1                        -> SET s 1
            BITOP NOT t s                  -> BITROAROP NOT t s
            BITOP OR t s b                 -> BITOP OR t s b
            BITOP OR t none                -> BITOP OR t none
            BITOP OR t none                ->
            BITCONVERT s                   ->
            BITROAROP NOT t s              ->
            BITLOADCHUNK s x               ->
            COPY b c                       -> COPY b c
            """;

    private static final String VECTOR_SETS = """
            VADD v VALUES 2 1 0 a          -> VADD v VALUES 2 1 0 a
            VADD v VALUES 2 0 1 a CAS      -> VADD v VALUES 2 0 1 a CAS
            VADD v VALUES 2 0 x a          ->
            VSETATTR v a {}                -> VSETATTR v a {}
            VSETATTR v b {}                ->
            VSIM v ELE a                   ->
            VREM v b                       ->
            VREM v a                       -> VREM v a
            """;

    private final InProcess node = WithModules.server(false, NOW_MS);

    @AfterEach
    void close() {
        node.close();
    }

    @TestFactory
    Stream<DynamicTest> ofStrings() {
        return inTurn(STRINGS);
    }

    @TestFactory
    Stream<DynamicTest> ofBits() {
        return inTurn(BITS);
    }

    @TestFactory
    Stream<DynamicTest> ofKeys() {
        return inTurn(KEYS);
    }

    @TestFactory
    Stream<DynamicTest> ofExpiredKeys() {
        return inTurn(EXPIRED);
    }

    @TestFactory
    Stream<DynamicTest> ofSortedSets() {
        return inTurn(SORTED_SETS);
    }

    @TestFactory
    Stream<DynamicTest> ofConsumerGroups() {
        return inTurn(GROUPS);
    }

    @TestFactory
    Stream<DynamicTest> ofNewerCommands() {
        return inTurn(NEWER);
    }

    @TestFactory
    Stream<DynamicTest> ofArrays() {
        return inTurn(ARRAYS);
    }

    @TestFactory
    Stream<DynamicTest> ofExpiringMembers() {
        return inTurn(EXPIRING_MEMBERS);
    }

    @TestFactory
    Stream<DynamicTest> ofExpiredMembers() {
        node.ask("SADDEX s PX 5 MEMBERS 4 a b c d");
        node.ask("SADD s stays");
        node.advance(6);
        return inTurn(EXPIRED_MEMBERS);
    }

    @TestFactory
    Stream<DynamicTest> ofExpiringMembersWithScores() {
        return inTurn(EXPIRING_SCORED_MEMBERS);
    }

    @TestFactory
    Stream<DynamicTest> ofExpiredMembersWithScores() {
        for (String key : List.of("x", "y", "z")) {
            node.ask("ZADDEX " + key + " PX 5 MEMBERS 2 1 a 2 b");
            node.ask("ZADD " + key + " 3 stays");
        }
        node.advance(6);
        return inTurn(EXPIRED_SCORED_MEMBERS);
    }

    @TestFactory
    Stream<DynamicTest> ofCommandsThatSkipExpiredData() {
        List.of("SADDEX s PX 5 MEMBERS 1 a", "SADDEX s PX 50 MEMBERS 1 b", "HSETEX h PX 5 FIELDS 1 a 1", "HSETEX h PX 50 FIELDS 1 b 1",
                "SET weight:b 1 PX 5", "HSETEX user:b PX 5 FIELDS 1 f 1").forEach(node::prepare);
        node.advance(6);
        return inTurn(EXPIRED_ARGUMENTS);
    }

    /** A large set knows only the second in which a member expires, and this second has not ended. */
    @ParameterizedTest
    @ValueSource(strings = {"SUNIONSTORE d s", "SINTERSTORE d s s", "SDIFFSTORE d s none", "SORT s ALPHA STORE d"})
    @Tag("system")
    void aLargeSetLosesEachExpiredMemberBeforeItIsUsed(String request) {
        IntStream.range(0, 2000).forEach(i -> node.prepare("SADDEX s PX 500 MEMBERS 1 member:" + i));
        node.prepare("SADDEX s PX 5 MEMBERS 2 a 17");
        node.advance(6);
        node.record();

        assertThat(effects(request).split("; ")).containsExactlyInAnyOrder("MULTI", "SREM s a", "SREM s 17", request, "EXEC");
        assertThat(node.ask("SCARD s").text()).isEqualTo("2000");
    }

    @TestFactory
    Stream<DynamicTest> ofBloomFilters() {
        return inTurn(BLOOM_FILTERS);
    }

    @TestFactory
    Stream<DynamicTest> ofSketches() {
        return inTurn(SKETCHES);
    }

    @TestFactory
    Stream<DynamicTest> ofCompressedBitmaps() {
        node.configure("bitmap-default-roaring", "yes");
        return inTurn(COMPRESSED_BITMAPS);
    }

    @TestFactory
    Stream<DynamicTest> ofStreamsForOlderReplicas() {
        node.replicaLevel(FeatureLevel.REDIS);
        return inTurn(STREAMS_FOR_OLDER_REPLICAS);
    }

    @TestFactory
    Stream<DynamicTest> ofVectorSets() {
        return inTurn(VECTOR_SETS);
    }

    @TestFactory
    Stream<DynamicTest> ofWholeDatabases() {
        return inTurn(WHOLE);
    }

    @TestFactory
    Stream<DynamicTest> aResultThatDependsOnTheFormOfAValueIsSentItself() {
        return inTurn("""
            ZADD z 1 a 2 b 2 c 2 d         -> ZADD z 1 a 2 b 2 c 2 d
            ZRANGESTORE y z [d + BYLEX     -> MULTI; DEL y; ZADD y 2 d; EXEC
            ZRANGESTORE y z 0 9 BYSCORE LIMIT -1 1 -> DEL y
            ZREMRANGEBYLEX z - [b          -> ZREMRANGEBYRANK z 0 1
            ZREMRANGEBYLEX z - [c          -> ZREMRANGEBYLEX z - [c
            SADD set b a                   -> SADD set b a
            SORT set BY w* ALPHA STORE l   -> MULTI; DEL l; RPUSH l b a; EXEC
            XADD s 1 a 1                   -> XADD s 1 a 1
            XADD s ACKED MAXLEN 1 2 a 2    -> XADD s ACKED MAXLEN 1 2 a 2
            XGROUP CREATE s g 3            -> XGROUP CREATE s g 3
            XCLAIM s g c 0 2 FORCE JUSTID RETRYCOUNT 1 -> XCLAIM s g c 0 2-0 TIME 2000000000000 RETRYCOUNT 1 FORCE JUSTID LASTID 3-0
            XADD s ACKED MAXLEN 1 3 a 3    -> XADD s ACKED MINID 3-1 3 a 3
            XADD s ACKED MAXLEN = 0 LAST a 4 -> XADD s ACKED MINID = 0-0 LAST a 4
            XGROUP SETID s g $             -> XGROUP SETID s g $
            XTRIM s MAXLEN 1 ACKED         -> XTRIM s MAXLEN 0 ACKED
            """.replace("LAST ", "18446744073709551615-18446744073709551615 "));
    }

    @TestFactory
    Stream<DynamicTest> aRedisReplicaGetsTheResultsThatWouldDependOnItsProcessor() {
        node.replicaLevel(FeatureLevel.REDIS);
        return inTurn("""
            GEOADD g 13 38 a               -> zadd g 3479065152021743 a
            GEORADIUSBYMEMBER g a 1 km STOREDIST z -> MULTI; DEL z; ZADD z 0 a; EXEC
            """);
    }

    /** Entries that a group has not acknowledged stay between those that go. */
    @ParameterizedTest
    @ValueSource(strings = {
        "XTRIM s MINID ~ 7 ACKED", "XTRIM s MAXLEN ~ 4 ACKED", "XTRIM s MINID ~ 7 DELREF", "XTRIM s MAXLEN ~ 3 DELREF",
        "XADD s ACKED MINID ~ 7 9-0 a 9"})
    void aTrimWithRegardToGroupsIsRepeatedExactly(String trim) {
        try (InProcess replica = WithModules.server(false, NOW_MS)) {
            node.configure("stream-node-max-entries", "2");
            node.record();
            IntStream.rangeClosed(1, 8).forEach(i -> node.ask("XADD s " + i + "-0 a " + i));
            node.ask("XGROUP CREATE s g 0");
            node.ask("XREADGROUP GROUP g c COUNT 6 STREAMS s >");
            node.ask("XACK s g 2-0 4-0 5-0");
            String before = node.ask("XLEN s").text();
            node.ask(trim);
            assertThat(node.ask("XLEN s").text()).isNotEqualTo(before);
            for (List<String> effect : node.effects()) {
                replica.ask(String.join(" ", effect));
            }
            assertThat(replica.ask("XRANGE s - +")).isEqualTo(node.ask("XRANGE s - +"));
            assertThat(replica.ask("XPENDING s g")).isEqualTo(node.ask("XPENDING s g"));
        }
    }

    @Test
    void theLimitsOfANewStreamAreToldBeforeItsFirstIdempotentId() {
        node.configure("stream-idmp-maxsize", "5");
        node.record();
        String limits = " IDMP-DURATION 100 IDMP-MAXSIZE 5; ";
        assertThat(effects("XADD s 1-1 a 1")).isEqualTo("MULTI; XADD s 1-1 a 1; XCFGSET s" + limits + "EXEC");
        assertThat(effects("XADD s 1-2 a 1")).isEqualTo("XADD s 1-2 a 1");
        assertThat(effects("XADD t IDMP p i * a 1")).isEqualTo(
                "MULTI; XADD t 2000000000000-0 a 1; XCFGSET t" + limits + "XIDMPRECORD t p i 2000000000000-0; EXEC");
        assertThat(effects("XGROUP CREATE u g 0 MKSTREAM")).isEqualTo(
                "MULTI; XGROUP CREATE u g 0 MKSTREAM; XCFGSET u" + limits + "EXEC");
    }

    /** HIMPORT SET replaces a hash in the same way. */
    @Test
    void aHashThatIsReplacedKeepsItsProtection() {
        node.prepare("HSET h a 1");
        node.prepare("BLESS SET h NO-EVICT");
        node.settings(CallSettings.DEFAULT.with(ExpiredKeys.SEEN));
        node.record();

        assertThat(effects("HSETC h b 2")).isEqualTo("MULTI; DEL h; HSET h b 2; BLESS SET h NO-EVICT; EXEC");
    }

    @Test
    void lazyRemovalsAreToldAsSuch() {
        CallSettings plain = CallSettings.DEFAULT;
        node.settings(new CallSettings(
                plain.policy(), 0, 1, 10, plain.stringBytesMax(), ExpiredKeys.REMOVED, true, true, plain.limits(), false, plain.search(),
                TimeSeriesSettings.DEFAULT, plain.filters()));
        node.record();

        assertThat(effects("SET a 1 PXAT 1")).isEqualTo("SET a 1 PXAT 1");
        assertThat(effects("GET a")).isEqualTo("UNLINK a");
        assertThat(effects("SET a 1")).isEqualTo("SET a 1");
        assertThat(effects("EXPIRE a -1")).isEqualTo("UNLINK a");
        assertThat(effects("SET a 1")).isEqualTo("SET a 1");
        assertThat(effects("GETDEL a")).isEqualTo("DEL a");
    }

    @Test
    void whatIsHiddenIsNotTold() {
        node.record();
        effects("SET a 1 PXAT 1");
        node.settings(CallSettings.DEFAULT.with(ExpiredKeys.HIDDEN));

        assertThat(effects("GET a")).isEmpty();
        assertThat(effects("SCAN 0")).isEmpty();
    }

    @Test
    void nothingIsWrittenDownUnlessAskedFor() {
        effects("SET a 1 PXAT 1");
        effects("GET a");
        effects("SETEX a 10 v");

        assertThat(node.call().effects().isEmpty()).isTrue();
        assertThat(node.effects()).isEmpty();
    }

    /** Replicas of older releases give some paths another meaning, and calculate with doubles if an integer is large. */
    @TestFactory
    Stream<DynamicTest> changesOfDocuments() {
        return inTurn("""
            JSON.SET j $ {"a":{"b":1},"c":2} -> JSON.SET j $ {"a":{"b":1},"c":2}
            JSON.SET j $.c 3               -> JSON.SET j $.c 3
            JSON.MSET j $.c 4 k $ 5        -> JSON.MSET j $.c 4 k $ 5
            JSON.MSET j $.a 6 j $.a.b 7 k $ 8 -> MULTI; JSON.SET j $ {"a":6,"c":4}; JSON.SET j $ {"a":6,"c":4}; JSON.SET k $ 8; EXEC
            JSON.MSET j $.x.y 1            ->
            JSON.SET j $.a[?(@==6)] 7      -> JSON.SET j $ {"a":7,"c":4}
            JSON.DEL j $.a[?(@==6)]        ->
            JSON.DEL j $.a[?(@==7)]        -> JSON.SET j $ {"c":4}
            JSON.DEL j $.c[?(@==4)]        -> DEL j
            JSON.DEL k $[?(@==8)]          -> DEL k
            JSON.SET j $ [9223372036854775808,1] -> JSON.SET j $ [9223372036854775808,1]
            JSON.NUMINCRBY j $[1] 1        -> JSON.NUMINCRBY j $[1] 1
            JSON.NUMINCRBY j $[0] 1        -> JSON.SET j $ [9223372036854775809,2]
            JSON.NUMPOWBY j $[1] 3         -> JSON.NUMPOWBY j $[1] 3
            """);
    }

    /** A replica with a smaller heap, or of an older release, would refuse the path. */
    @Test
    @Tag("system")
    void aChangeThatVisitsVeryManyValuesIsSentAsTheDocument() {
        node.record();
        effects("JSON.SET j $ [{\"a\":1}" + ",true".repeat(100_000) + "]");
        assertThat(effects("JSON.NUMINCRBY j $[0].a 1")).startsWith("JSON.NUMINCRBY");
        assertThat(effects("JSON.NUMINCRBY j $[*].a 1")).startsWith("JSON.SET j $ [{\"a\":3},true,");
    }

    /** Replicas need to know nothing of suggestions. */
    @TestFactory
    Stream<DynamicTest> suggestionsAreFieldsOfHashes() {
        return inTurn("""
            FT.SUGADD s apple 1            -> HSET s apple 1
            FT.SUGADD s apple 2 INCR PAYLOAD red -> HSET s apple 3 red
            FT.SUGGET s a                  ->
            FT.SUGDEL s pear               ->
            FT.SUGDEL s apple              -> HDEL s apple
            """);
    }

    private Stream<DynamicTest> inTurn(String table) {
        node.record();
        return table.lines().map(line -> {
            String request = line.substring(0, line.indexOf(" ->")).strip();
            String expected = line.substring(line.indexOf(" ->") + 3).strip();
            return DynamicTest.dynamicTest(request, () -> assertThat(effects(request)).isEqualTo(expected));
        });
    }

    private String effects(String request) {
        node.ask(request);
        List<List<String>> effects = node.effects();
        return effects.stream().map(words -> String.join(" ", words)).collect(Collectors.joining("; ")).strip();
    }
}
