"""What tools/bench/commands and tools/bench/confirmed send: the rows of their tables.

Requests are written as in a shell, with a semicolon between two of them. Four words stand for numbers of twelve digits: KEY for one of
the row's keys, the same in all requests of a step; ANY for another of them at each use; STEP for the number of the step; DIGITS for any.
"""
import dataclasses
import hashlib
import random


@dataclasses.dataclass(frozen=True)
class Row:
    name: str
    step: str | list        # the requests that are measured together; a list is a mix, from which each step is drawn
    fill: str = ""          # sent once for each KEY at the beginning
    keys: int = 200_000
    refill: str = ""        # sent before each turn, once for each of its steps; not measured
    clients: int = 20
    pipeline: int = 16      # steps that a client sends at once
    pause: float = 0        # seconds after all clients have been answered
    tls: bool = False
    reconnects: bool = False
    crowd: int = 0          # further clients, which read all that arrives
    crowd_sends: str = ""   # the request of each of them
    crowd_repeats: bool = False
    crowd_at_replica: bool = False
    greeting: str = ""      # what each client sends after its login
    directives: dict = dataclasses.field(default_factory=dict)
    of_granary: dict = dataclasses.field(default_factory=dict)      # directives that only Granary gets
    promise: bool = False       # Granary has strong consistency
    at_replica: bool = False    # the clients read from the replica
    standalone: bool = False    # Granary's clients use the standalone port
    scraped: bool = False       # the metrics are fetched in each turn
    warms_alone: bool = False   # the setting has code that runs once for all clients that are ready
    waits: bool = False         # the clients of other servers end each pipeline with WAIT
    in_vain: bool = False       # the writes change nothing, so the row counts in no mean
    # only for tools/bench/confirmed
    shares_connection: bool = False     # the clients are independent callers on one connection
    rate: int = 0               # all clients together send so many steps a second, without waiting for replies
    beside: "Row | None" = None     # further clients, whose steps are neither counted nor timed
    in_bulk: bool = False       # redis-cli --pipe sends the step once for each KEY


SCRIPTS = {}


def script(text):
    """The first words of a request that calls a script."""
    digest = hashlib.sha1(text.encode()).hexdigest()
    SCRIPTS[digest] = text
    return f"EVALSHA {digest}"


VALUE = "v" * 64
JOB = """'{"class":"MailJob","args":[1,2,"three"],"queue":"default","retry":true,"jid":"b4a577edbccf1d805744efa9","tries":1}'"""
GET, SET = "GET app:key:KEY", f"SET app:key:KEY {VALUE}"
SMALL_HASH = f"HSET app:user:KEY visits 1 name {VALUE[:20]} mail {VALUE[:30]} seen ANY"
LONGER_HASH = "HSET app:user:KEY " + " ".join(f"field:{i:03} {VALUE[:20]}" for i in range(100))
LARGE_HASH = f"HSET app:hash field:KEY {VALUE}"
LARGE_SET = "SADD app:set member:KEY"
LARGE_SORTED_SET = "ZADD app:ranking ANY member:KEY"
PUSH = f"LPUSH app:list {VALUE}"
APPEND = f"XADD app:stream MAXLEN ~ 10000 * text {VALUE} count 1"
GEOADD = "GEOADD app:places 13.DIGITS 52.DIGITS place:KEY"
TEN_KEYS = [f"app:{{KEY}}:{i}" for i in range(10)]

COMMON = [*[GET] * 6, *[f"{SET} EX 600"] * 3, "INCR app:count:KEY", "HSET app:user:KEY name x visits 1", "HGETALL app:user:KEY",
          "EXPIRE app:user:KEY 600", LARGE_SORTED_SET, "ZSCORE app:ranking member:KEY", PUSH, "RPOP app:list", LARGE_SET, APPEND]
OTHERS = ["EXISTS app:key:KEY", "TTL app:key:KEY", "GETEX app:key:KEY EX 600", f"SETEX app:key:KEY 600 {VALUE}", "DEL app:key:KEY",
          "UNLINK app:lock:KEY", "SET app:lock:KEY STEP NX PX 30000", "MGET app:{KEY}:a app:{KEY}:b", "MSET app:{KEY}:a 1 app:{KEY}:b 2",
          "HMGET app:user:KEY name visits", "HINCRBY app:user:KEY visits 1", "HDEL app:user:KEY name", "SADD app:tags:KEY red green",
          "SMEMBERS app:tags:KEY", "SREM app:tags:KEY red", "ZINCRBY app:ranking 1 member:KEY", "ZREVRANGE app:ranking 0 9 WITHSCORES",
          "ZREM app:ranking member:KEY", "RPUSH app:recent:KEY STEP ; LTRIM app:recent:KEY -10 -1", "LRANGE app:recent:KEY 0 -1",
          "INCRBYFLOAT app:sum:KEY 0.5", "PUBLISH news STEP", "TIME"]
CACHE = [*[GET] * 20, *(f"SET app:key:KEY {'v' * size} EX 600" for size in [50] * 5 + [300] * 3 + [2000, 4000])]

RATE_LIMIT = script("local n = redis.call('INCR', KEYS[1]) if n == 1 then redis.call('PEXPIRE', KEYS[1], ARGV[1]) end return n")
RECODE = script("local job = cjson.decode(ARGV[1]) job.tries = job.tries + 1 return redis.call('SET', KEYS[1], cjson.encode(job))")
ADDITIONS = script("local sum = 0 for i = 1, 1000 do sum = sum + i end return sum")
UNLOCK = script("if redis.call('GET', KEYS[1]) == ARGV[1] then return redis.call('DEL', KEYS[1]) end return 0")
ADD_JOB = script("""
local id = redis.call('INCR', 'app:{jobs}:id')
local options = cmsgpack.unpack(cmsgpack.pack({attempts = 3, delay = 0}))
redis.call('HSET', 'app:{jobs}:' .. id, 'name', 'mail', 'data', ARGV[1], 'options', cjson.encode(options), 'added', ARGV[2])
redis.call('LPUSH', 'app:{jobs}:waiting', id)
redis.call('ZADD', 'app:{jobs}:marker', 0, '0')
redis.call('XADD', 'app:{jobs}:events', 'MAXLEN', '~', 10000, '*', 'event', 'waiting', 'job', id)
return id""")
TAKE_JOB = script("""
redis.call('ZRANGEBYSCORE', 'app:{jobs}:delayed', 0, ARGV[1], 'LIMIT', 0, 1000)
local id = redis.call('RPOPLPUSH', 'app:{jobs}:waiting', 'app:{jobs}:active')
redis.call('SET', 'app:{jobs}:' .. id .. ':lock', ARGV[1], 'PX', 30000)
redis.call('HINCRBY', 'app:{jobs}:' .. id, 'attempts', 1)
redis.call('XADD', 'app:{jobs}:events', 'MAXLEN', '~', 10000, '*', 'event', 'active', 'job', id)
return redis.call('HGETALL', 'app:{jobs}:' .. id)""")
FINISH_JOB = script("""
local id = redis.call('LINDEX', 'app:{jobs}:active', -1)
redis.call('LREM', 'app:{jobs}:active', -1, id)
redis.call('DEL', 'app:{jobs}:' .. id .. ':lock')
redis.call('HSET', 'app:{jobs}:' .. id, 'result', 'null', 'finished', ARGV[1])
redis.call('ZADD', 'app:{jobs}:completed', ARGV[1], id)
for _, old in ipairs(redis.call('ZREVRANGE', 'app:{jobs}:completed', 1000, -1)) do redis.call('DEL', 'app:{jobs}:' .. old) end
redis.call('ZREMRANGEBYRANK', 'app:{jobs}:completed', 0, -1001)
return redis.call('XADD', 'app:{jobs}:events', 'MAXLEN', '~', 10000, '*', 'event', 'completed', 'job', id)""")

PAGE = "p" * 1000
TAG, SCORE = "SADD app:tags:KEY red green blue", "ZADD app:scores:KEY ANY ann ANY bob ANY eve"
RECENT = "LPUSH app:recent:KEY STEP ; LTRIM app:recent:KEY 0 9"
PAIR = f"MSET app:{{KEY}}:a {VALUE} app:{{KEY}}:b STEP"
# Fifty widely used commands. A random mix takes each group as a whole, so that its data neither runs out nor grows without limit.
USES = [
    [GET], [SET], [f"SETEX app:key:KEY 600 {VALUE}"], ["EXISTS app:key:KEY"], ["TTL app:key:KEY"], ["TYPE app:key:KEY"],
    ["GET app:page:KEY"], [f"SET app:page:KEY {PAGE} EX 600"],
    [f"SET app:draft:KEY {PAGE[:800]}", f"SET app:draft:KEY {PAGE}{VALUE}", "GET app:draft:KEY", "DEL app:draft:KEY"],
    ["SETNX app:lock:KEY STEP", "PEXPIRE app:lock:KEY 30000", "UNLINK app:lock:KEY"],
    ["MGET app:{KEY}:a app:{KEY}:b"], [PAIR], ["INCR app:count:KEY"], ["INCRBY app:count:KEY 5", "DECR app:count:KEY"],
    [SMALL_HASH], ["HGET app:user:KEY name"], ["HMGET app:user:KEY name visits"], ["HGETALL app:user:KEY"],
    ["HEXISTS app:user:KEY mail"], ["HINCRBY app:user:KEY visits 1"], ["EXPIRE app:user:KEY 600"],
    ["HSET app:cart:KEY item ANY count 1", "HDEL app:cart:KEY item count"],
    [f"HSET app:session:KEY user ANY token {VALUE[:32]}", "HGETALL app:session:KEY", "DEL app:session:KEY"],
    [PUSH, "RPOP app:list"], [f"RPUSH app:inbox:KEY {VALUE}", "LPOP app:inbox:KEY 10"],
    [RECENT], ["LRANGE app:recent:KEY 0 -1"], ["LLEN app:recent:KEY"],
    ["SMEMBERS app:tags:KEY"], ["SISMEMBER app:tags:KEY green"], ["SCARD app:tags:KEY"],
    ["SADD app:online:KEY web phone", "SREM app:online:KEY web phone"], ["SADD app:seen:KEY ANY ANY", "DEL app:seen:KEY"],
    [LARGE_SET, "SREM app:set member:KEY"],
    ["ZINCRBY app:ranking 1 member:KEY"], ["ZSCORE app:ranking member:KEY"], ["ZREVRANGE app:ranking 0 9 WITHSCORES"],
    [SCORE], ["ZRANK app:scores:KEY bob"], ["ZRANGE app:scores:KEY 0 -1"], ["ZRANGEBYSCORE app:scores:KEY ANY +inf"],
    ["ZADD app:due:KEY STEP job", "ZREM app:due:KEY job"],
    ["ZADD app:window:KEY STEP STEP", "ZCARD app:window:KEY", "ZREMRANGEBYSCORE app:window:KEY 0 +inf"],
    [APPEND], ["PUBLISH news STEP"], [f"{RATE_LIMIT} 1 app:limit:KEY 60000"],
    ["MULTI ; INCR app:count:KEY ; EXPIRE app:count:KEY 600 ; EXEC"],
]
USED_DATA = " ; ".join([SET, f"SET app:page:KEY {PAGE} EX 600", PAIR, SMALL_HASH, RECENT, TAG, SCORE, LARGE_SORTED_SET])
# How often a random mix has the first group that it draws, the second, and so on.
WEIGHTS = [6, 4, 3, 2, 2, 2, 1, 1, 1, 1, 1, 1]


def random_mixes(seeds):
    def steps(seed):
        return [step for group, weight in zip(random.Random(seed).sample(USES, len(WEIGHTS)), WEIGHTS) for step in group * weight]

    return [Row(f"seed {seed}, pipeline {pipeline}", steps(seed), USED_DATA, keys=10_000, pipeline=pipeline)
            for seed in seeds for pipeline in (16, 2)]


def consumer(name, entries):
    ids = [f"STEP-{i}" for i in range(entries)]
    return Row(name, f"XREADGROUP GROUP group worker COUNT {entries} STREAMS app:stream > ; XACK app:stream group {' '.join(ids)}",
               "XGROUP CREATE app:stream group 0 MKSTREAM", keys=1, clients=1,
               refill=" ; ".join(f"XADD app:stream MAXLEN ~ 500000 {id} text {VALUE[:20]}" for id in ids))


def values_of(kilobytes):
    write = f"SET app:key:KEY {'v' * kilobytes * 1024}"
    steps = {"GET": GET, "SET": write, "three GETs for each SET": [GET, GET, GET, write]}
    return [Row(f"{name} of {kilobytes} KB", step, write, keys=500, clients=50, pipeline=1) for name, step in steps.items()]


def common(name, *further, **options):
    fill = f"{SET} EX 600 ; INCR app:count:KEY ; HSET app:user:KEY name x visits 1"
    return Row(name, [*COMMON, *further], fill, keys=20_000, **options)


def crowds(name, step, request, **options):
    return [Row(f"{size:,} {name}", step, keys=1, clients=1, crowd=size, crowd_sends=request, **options) for size in (40, 4000)]


TABLES = {
    "mixes": [
        common("twelve common commands"),
        common("twelve common commands, pipeline 2", pipeline=2),
        common("twelve common commands and PUBLISH", "PUBLISH news STEP"),
        Row("23 other commands", OTHERS, SET, keys=20_000),
        Row("MULTI, INCR, EXPIRE, EXEC", "MULTI ; INCR app:count:KEY ; EXPIRE app:count:KEY 600 ; EXEC", keys=20_000, pipeline=4),
        Row("a full cache", CACHE, f"SET app:key:KEY {'v' * 700} EX 600", keys=150_000, directives={"maxmemory": "40mb"}),
    ],
    "commands": [
        Row("GET", GET, SET),
        Row("SET", SET, SET),
        Row("SET with EX", f"{SET} EX 600", f"{SET} EX 600"),
        Row("INCR", "INCR app:count:KEY", "INCR app:count:KEY"),
        Row("MGET of 10 keys", "MGET " + " ".join(TEN_KEYS), "MSET " + " ".join(f"{key} {VALUE}" for key in TEN_KEYS), keys=20_000),
        Row("EXPIRE", "EXPIRE app:key:KEY 900", f"{SET} EX 600"),
        Row("SETBIT of bits that are set", "SETBIT app:bits:KEY 77 1", "SETBIT app:bits:KEY 77 1", in_vain=True),
        Row("PFADD of known elements", "PFADD app:visitors KEY", "PFADD app:visitors KEY", in_vain=True),
        Row("HSET of 4 fields, small hashes", SMALL_HASH, SMALL_HASH, keys=50_000),
        Row("HGETALL, small hashes", "HGETALL app:user:KEY", SMALL_HASH, keys=50_000),
        Row("HINCRBY, small hashes", "HINCRBY app:user:KEY visits 1", SMALL_HASH, keys=50_000),
        Row("HGET, hashes of 100 fields", "HGET app:user:KEY field:050", LONGER_HASH, keys=1000),
        Row("HSET, large hash", LARGE_HASH, LARGE_HASH),
        Row("SADD of known members, large set", LARGE_SET, LARGE_SET, in_vain=True),
        Row("SISMEMBER, large set", "SISMEMBER app:set member:KEY", LARGE_SET),
        Row("ZADD, sorted sets of 60", "ZADD app:ranking:KEY ANY member:ANY", keys=60),
        Row("ZADD of fractions, sorted sets of 60", "ZADD app:ranking:KEY 0.DIGITS member:ANY", keys=60),
        Row("ZADD, large sorted set", LARGE_SORTED_SET, LARGE_SORTED_SET),
        Row("ZINCRBY, large sorted set", "ZINCRBY app:ranking 1 member:KEY", LARGE_SORTED_SET),
        Row("ZRANK, large sorted set", "ZRANK app:ranking member:KEY", LARGE_SORTED_SET),
        Row("ZRANGEBYSCORE of 10", "ZRANGEBYSCORE app:ranking ANY +inf WITHSCORES LIMIT 0 10", LARGE_SORTED_SET),
        Row("GEOADD", GEOADD, GEOADD),
        Row("LPUSH", PUSH, refill="RPOP app:list"),
        Row("RPOP", "RPOP app:list", refill=PUSH),
        Row("LRANGE of 100", "LRANGE app:list 0 99", PUSH, keys=10_000),
        Row("XADD", APPEND),
        Row("XRANGE of 10", "XRANGE app:stream - + COUNT 10", APPEND, keys=10_000),
    ],
    "applications": [
        Row("rate limit in Lua", f"{RATE_LIMIT} 1 app:limit:KEY 60000", keys=50_000),
        Row("cjson in Lua", f"{RECODE} 1 app:job:KEY {JOB}", keys=50_000),
        Row("1,000 additions in Lua", f"{ADDITIONS} 0"),
        Row("lock and unlock", f"SET app:lock:KEY STEP NX PX 30000 ; {UNLOCK} 1 app:lock:KEY STEP", pipeline=8),
        Row("session with MULTI", "HGETALL app:user:KEY ; MULTI ; HSET app:user:KEY seen STEP ; EXPIRE app:user:KEY 1800 ; EXEC",
            SMALL_HASH, keys=50_000, pipeline=4),
        Row("job as in Sidekiq", f"MULTI ; SADD app:{{queue}}:all default ; LPUSH app:{{queue}}:default {JOB} ; EXEC"
            " ; BRPOP app:{queue}:urgent app:{queue}:default 2", pipeline=4),
        Row("job as in BullMQ", f"{ADD_JOB} 1 app:{{jobs}} {JOB} STEP ; {TAKE_JOB} 1 app:{{jobs}} STEP ; {FINISH_JOB} 1 app:{{jobs}} STEP",
            pipeline=4),
        consumer("XREADGROUP and XACK of 1", 1),
        consumer("XREADGROUP and XACK of 10", 10),
    ],
    "connections": [
        Row("GET, pipeline 50", GET, SET, pipeline=50),
        Row("SET, pipeline 50", SET, SET, pipeline=50),
        Row("GET at the replica", GET, SET, keys=50_000, greeting="READONLY", at_replica=True),
        Row("GET, no pipeline", GET, SET, keys=50_000, pipeline=1),
        Row("SET, no pipeline", SET, SET, keys=50_000, pipeline=1),
        Row("GET, one client", GET, SET, keys=1000, pipeline=1, clients=1),
        Row("GET, one client that pauses for 1 ms", GET, SET, keys=1000, pipeline=1, clients=1, pause=0.001),
        Row("GET, a connection for each", GET, SET, keys=1000, pipeline=1, reconnects=True),
        *values_of(16),
        *values_of(256),
        Row("GET with TLS, no pipeline", GET, SET, keys=50_000, pipeline=1, tls=True),
        Row("GET with TLS, pipeline 16", GET, SET, keys=50_000, tls=True),
        Row("PUBLISH to 10, no pipeline", f"PUBLISH news {VALUE}", clients=1, pipeline=1, crowd=10, crowd_sends="SUBSCRIBE news"),
        Row("PUBLISH to another node, no pipeline", f"PUBLISH news {VALUE}", clients=1, pipeline=1, crowd=1, crowd_sends="SUBSCRIBE news",
            crowd_at_replica=True),
        Row("PUBLISH to another node, pauses of 1 ms", f"PUBLISH news {VALUE}", clients=1, pipeline=1, crowd=1, pause=0.001,
            crowd_sends="SUBSCRIBE news", crowd_at_replica=True),
        Row("PUBLISH to 100, pipeline 16", f"PUBLISH news {VALUE}", clients=1, crowd=100, crowd_sends="SUBSCRIBE news"),
    ],
    "crowds": [
        *crowds("workers in BRPOP: LPUSH", PUSH, "BRPOP app:list 0", pipeline=1, crowd_repeats=True),
        *crowds("clients watch the key: SET", f"SET app:key {VALUE}", "WATCH app:key"),
        *crowds("other patterns: PUBLISH", f"PUBLISH news {VALUE}", "PSUBSCRIBE user:STEP:*"),
    ],
    "settings": [
        common("none"),
        common("append-only file", directives={"appendonly": "yes"}, warms_alone=True),
        common("TLS", tls=True, warms_alone=True),
        common("RESP3", greeting="HELLO 3"),
        common("READONLY", greeting="READONLY"),
        common("tracking", greeting="HELLO 3 ; CLIENT TRACKING ON"),
        common("keyspace events", directives={"notify-keyspace-events": "KEA"}, crowd=1, crowd_sends="SUBSCRIBE __keyevent@0__:hset"),
        common("LFU", directives={"maxmemory-policy": "allkeys-lfu"}),
        common("allkeys-hits; Valkey: LRU", of_granary={"maxmemory-policy": "allkeys-hits"}),
        common("metrics, scraped in each turn", scraped=True),
        common("Granary: standalone port", standalone=True),
        common("Granary: a memory group", of_granary={"memory-group": "cache pattern app:key:* limit 500mb policy allkeys-lru"}),
        common("Granary: strong consistency", promise=True, warms_alone=True),
        common("Granary: strong consistency; Valkey: WAIT", promise=True, waits=True),
    ],
}


def sets(name, **options):
    return Row(name, SET, SET, **{"keys": 100_000, "clients": 50, "pipeline": 1, "waits": True} | options)


CONFIRMED = [
    sets("SET, 1 client", clients=1),
    sets("SET, 50 clients"),
    sets("SET, 50 clients, pipeline 16", pipeline=16),
    sets("SET, 50 callers on one connection", shares_connection=True),
    # The rates are fixed, so that the reads meet the same load with and without strong consistency. The writers have their own
    # connections, because a reply never overtakes an earlier one.
    Row("90 % reads at the standalone port", "GET app:page:KEY", f"SET app:page:KEY {VALUE}", keys=20_000, clients=50, pipeline=1,
        standalone=True, rate=9000, beside=sets("writers", rate=1000)),
    *(dataclasses.replace(row, name=f"mix: {row.name}", waits=True) for row in TABLES["mixes"]),
    # The workers outnumber the producers, so they keep up, and most jobs wake one. Their timeout ends a turn.
    Row("job queue", f"MULTI ; SADD app:{{queue}}:all default ; LPUSH app:{{queue}}:default {JOB} ; EXEC", keys=1, clients=10, pipeline=1,
        waits=True, beside=Row("workers", "BRPOP app:{queue}:urgent app:{queue}:default 0.1", keys=1, clients=40, pipeline=1, waits=True)),
    Row("pipelined pops", f"LPUSH app:{{queue}}:default {JOB} ; RPOP app:{{queue}}:default", keys=1000, waits=True),
    Row("bulk load", SET, waits=True, in_bulk=True),
]
