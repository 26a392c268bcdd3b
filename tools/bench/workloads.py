"""What tools/bench/commands sends: the rows of its tables.

Requests are written as in a shell, with a semicolon between two of them. Four words stand for numbers of twelve digits: KEY for one of
the row's keys, the same in all requests of a step; ANY for another of them at each use; STEP for the number of the step; DIGITS for any.
"""
import dataclasses
import hashlib


@dataclasses.dataclass(frozen=True)
class Row:
    name: str
    step: str               # the requests that are measured together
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


SCRIPTS = {}


def script(text):
    """The first words of a request that calls a script."""
    digest = hashlib.sha1(text.encode()).hexdigest()
    SCRIPTS[digest] = text
    return f"EVALSHA {digest}"


VALUE = "v" * 64
JOB = """'{"class":"MailJob","args":[1,2,"three"],"queue":"default","retry":true,"jid":"b4a577edbccf1d805744efa9","tries":1}'"""
GET, SET = "GET key:KEY", f"SET key:KEY {VALUE}"
SMALL_HASH = f"HSET user:KEY visits 1 name {VALUE[:20]} mail {VALUE[:30]} seen ANY"
LONGER_HASH = "HSET user:KEY " + " ".join(f"field:{i:03} {VALUE[:20]}" for i in range(100))
LARGE_HASH = f"HSET hash field:KEY {VALUE}"
LARGE_SET = "SADD set member:KEY"
LARGE_SORTED_SET = "ZADD ranking ANY member:KEY"
PUSH = f"LPUSH list {VALUE}"
APPEND = f"XADD stream MAXLEN ~ 10000 * text {VALUE} count 1"
GEOADD = "GEOADD places 13.DIGITS 52.DIGITS place:KEY"

RATE_LIMIT = script("local n = redis.call('INCR', KEYS[1]) if n == 1 then redis.call('PEXPIRE', KEYS[1], ARGV[1]) end return n")
RECODE = script("local job = cjson.decode(ARGV[1]) job.tries = job.tries + 1 return redis.call('SET', KEYS[1], cjson.encode(job))")
ADDITIONS = script("local sum = 0 for i = 1, 1000 do sum = sum + i end return sum")
UNLOCK = script("if redis.call('GET', KEYS[1]) == ARGV[1] then return redis.call('DEL', KEYS[1]) end return 0")
ADD_JOB = script("""
local id = redis.call('INCR', 'jobs:id')
local options = cmsgpack.unpack(cmsgpack.pack({attempts = 3, delay = 0}))
redis.call('HSET', 'jobs:' .. id, 'name', 'mail', 'data', ARGV[1], 'options', cjson.encode(options), 'added', ARGV[2])
redis.call('LPUSH', 'jobs:waiting', id)
redis.call('ZADD', 'jobs:marker', 0, '0')
redis.call('XADD', 'jobs:events', 'MAXLEN', '~', 10000, '*', 'event', 'waiting', 'job', id)
return id""")
TAKE_JOB = script("""
redis.call('ZRANGEBYSCORE', 'jobs:delayed', 0, ARGV[1], 'LIMIT', 0, 1000)
local id = redis.call('RPOPLPUSH', 'jobs:waiting', 'jobs:active')
redis.call('SET', 'jobs:' .. id .. ':lock', ARGV[1], 'PX', 30000)
redis.call('HINCRBY', 'jobs:' .. id, 'attempts', 1)
redis.call('XADD', 'jobs:events', 'MAXLEN', '~', 10000, '*', 'event', 'active', 'job', id)
return redis.call('HGETALL', 'jobs:' .. id)""")
FINISH_JOB = script("""
local id = redis.call('LINDEX', 'jobs:active', -1)
redis.call('LREM', 'jobs:active', -1, id)
redis.call('DEL', 'jobs:' .. id .. ':lock')
redis.call('HSET', 'jobs:' .. id, 'result', 'null', 'finished', ARGV[1])
redis.call('ZADD', 'jobs:completed', ARGV[1], id)
for _, old in ipairs(redis.call('ZREVRANGE', 'jobs:completed', 1000, -1)) do redis.call('DEL', 'jobs:' .. old) end
redis.call('ZREMRANGEBYRANK', 'jobs:completed', 0, -1001)
return redis.call('XADD', 'jobs:events', 'MAXLEN', '~', 10000, '*', 'event', 'completed', 'job', id)""")


def consumer(name, entries):
    ids = [f"STEP-{i}" for i in range(entries)]
    return Row(name, f"XREADGROUP GROUP group worker COUNT {entries} STREAMS stream > ; XACK stream group {' '.join(ids)}",
               "XGROUP CREATE stream group 0 MKSTREAM", keys=1, clients=1,
               refill=" ; ".join(f"XADD stream MAXLEN ~ 500000 {id} text {VALUE[:20]}" for id in ids))


def values_of(kilobytes):
    write = f"SET key:KEY {'v' * kilobytes * 1024}"
    return [Row(f"{step[:3]} of {kilobytes} KB", step, write, keys=500, pipeline=1) for step in (GET, write)]


def crowds(name, step, request, **options):
    return [Row(f"{size:,} {name}", step, keys=1, clients=1, crowd=size, crowd_sends=request, **options) for size in (40, 4000)]


TABLES = {
    "commands": [
        Row("GET", GET, SET),
        Row("SET", SET, SET),
        Row("SET with EX", f"{SET} EX 600", f"{SET} EX 600"),
        Row("INCR", "INCR count:KEY", "INCR count:KEY"),
        Row("MGET of 10 keys", "MGET" + " key:ANY" * 10, SET),
        Row("EXPIRE", "EXPIRE key:KEY 900", f"{SET} EX 600"),
        Row("SETBIT", "SETBIT bits:KEY 77 1", "SETBIT bits:KEY 77 1"),
        Row("PFADD", "PFADD visitors KEY", "PFADD visitors KEY"),
        Row("HSET of 4 fields, small hashes", SMALL_HASH, SMALL_HASH, keys=50_000),
        Row("HGETALL, small hashes", "HGETALL user:KEY", SMALL_HASH, keys=50_000),
        Row("HINCRBY, small hashes", "HINCRBY user:KEY visits 1", SMALL_HASH, keys=50_000),
        Row("HGET, hashes of 100 fields", "HGET user:KEY field:050", LONGER_HASH, keys=1000),
        Row("HSET, large hash", LARGE_HASH, LARGE_HASH),
        Row("SADD, large set", LARGE_SET, LARGE_SET),
        Row("SISMEMBER, large set", "SISMEMBER set member:KEY", LARGE_SET),
        Row("ZADD, sorted sets of 60", "ZADD ranking:KEY ANY member:ANY", keys=60),
        Row("ZADD of fractions, sorted sets of 60", "ZADD ranking:KEY 0.DIGITS member:ANY", keys=60),
        Row("ZADD, large sorted set", LARGE_SORTED_SET, LARGE_SORTED_SET),
        Row("ZINCRBY, large sorted set", "ZINCRBY ranking 1 member:KEY", LARGE_SORTED_SET),
        Row("ZRANK, large sorted set", "ZRANK ranking member:KEY", LARGE_SORTED_SET),
        Row("ZRANGEBYSCORE of 10", "ZRANGEBYSCORE ranking ANY +inf WITHSCORES LIMIT 0 10", LARGE_SORTED_SET),
        Row("GEOADD", GEOADD, GEOADD),
        Row("LPUSH", PUSH, refill="RPOP list"),
        Row("RPOP", "RPOP list", refill=PUSH),
        Row("LRANGE of 100", "LRANGE list 0 99", PUSH, keys=10_000),
        Row("XADD", APPEND),
        Row("XRANGE of 10", "XRANGE stream - + COUNT 10", APPEND, keys=10_000),
    ],
    "applications": [
        Row("rate limit in Lua", f"{RATE_LIMIT} 1 limit:KEY 60000", keys=50_000),
        Row("cjson in Lua", f"{RECODE} 1 job:KEY {JOB}", keys=50_000),
        Row("1,000 additions in Lua", f"{ADDITIONS} 0"),
        Row("lock and unlock", f"SET lock:KEY STEP NX PX 30000 ; {UNLOCK} 1 lock:KEY STEP", pipeline=8),
        Row("session with MULTI", "HGETALL user:KEY ; MULTI ; HSET user:KEY seen STEP ; EXPIRE user:KEY 1800 ; EXEC", SMALL_HASH,
            keys=50_000, pipeline=4),
        Row("job as in Sidekiq", f"MULTI ; SADD queues default ; LPUSH queue:default {JOB} ; EXEC ; BRPOP queue:urgent queue:default 2",
            pipeline=4),
        Row("job as in BullMQ", f"{ADD_JOB} 0 {JOB} STEP ; {TAKE_JOB} 0 STEP ; {FINISH_JOB} 0 STEP", pipeline=4),
        consumer("XREADGROUP and XACK of 1", 1),
        consumer("XREADGROUP and XACK of 10", 10),
    ],
    "connections": [
        Row("GET, pipeline 50", GET, SET, pipeline=50),
        Row("SET, pipeline 50", SET, SET, pipeline=50),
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
        Row("PUBLISH to 100, pipeline 16", f"PUBLISH news {VALUE}", clients=1, crowd=100, crowd_sends="SUBSCRIBE news"),
    ],
    "crowds": [
        *crowds("workers in BRPOP: LPUSH", PUSH, "BRPOP list 0", pipeline=1, crowd_repeats=True),
        *crowds("clients watch the key: SET", f"SET key {VALUE}", "WATCH key"),
        *crowds("other patterns: PUBLISH", f"PUBLISH news {VALUE}", "PSUBSCRIBE user:STEP:*"),
    ],
}
