import com.fasterxml.jackson.annotation.JsonProperty
import com.fasterxml.jackson.annotation.JsonTypeInfo
import dev.multipaxos.PaxosException
import dev.multipaxos.bytes.Bytes
import dev.multipaxos.codecs.Json
import dev.multipaxos.codecs.Since
import java.time.Instant
import tools.jackson.module.kotlin.KotlinFeature
import tools.jackson.module.kotlin.kotlinModule

sealed interface Command
data class Put(val key: String, val count: Long, @Since(2) val tag: String? = null) : Command
data object Clear : Command

object Reset : Command {
    override fun toString() = "Reset"
}

data class Defaults(val ttl: Int = 60, val owner: String? = "nobody", val tags: List<String> = listOf("a")) : Command

data class Names(val isOpen: Boolean, val isNamed: String, val URL: String, val aB: Int, @JsonProperty("z") val a: Int) :
    Command

data class Elements(val list: List<String>, val set: Set<Long>, val map: Map<String, Int>, val any: List<String?>) : Command

data class Nested(val all: Set<Command>, val first: Command?) : Command

@JvmInline value class Id(val text: String)

@JvmInline value class Cents(val amount: Long)

data class Pay(val id: Id, val cents: Cents, val refund: Id? = null, val parts: Map<Id, Cents> = mapOf()) : Command

enum class Size {
    SMALL;

    override fun toString() = "small"
}

data class Others(val size: Size, val at: Instant, val pair: Pair<String, Int>) : Command

data class Ranged(val range: IntRange) : Command

data class Unsigned(val count: UInt) : Command

data class Find(val id: Id) : Command

data class FindAll(val ids: List<Id>) : Command

data class Annotated(@get:JsonProperty("id") val id: Id, @get:JsonProperty("isOn") val isOn: Boolean) : Command

data class Timed(val duration: kotlin.time.Duration) : Command

class Body(val id: Int) : Command {
    var note: String? = "none"
    private var hidden = 1
    val computed: Int get() = id * 2
    val isEven: Boolean get() = id % 2 == 0

    override fun toString() = "Body($id, $note, $hidden)"
}

@JsonTypeInfo(use = JsonTypeInfo.Id.NAME)
sealed class Shape

data class Circle(val radius: Int) : Shape()

data class Draw(val shape: Shape) : Command

val commands = Json.codec(Command::class.java) { it.addModule(kotlinModule { disable(KotlinFeature.StrictNullChecks) }) }

fun outcome(action: () -> Any?): String =
    try {
        action().toString()
    } catch (_: PaxosException.NotExecuted) {
        "REFUSED"
    } catch (_: IllegalArgumentException) {
        "INVALID"
    }

fun main() {
    listOf(
        Put("k", 1),
        Put("k", 1, "t"),
        Clear,
        Reset,
        Defaults(),
        Defaults(0, null, listOf()),
        Names(true, "n", "u", 1, 2),
        Elements(listOf("b", "a"), setOf(9, 10), mapOf("b" to 1, "a" to 2), listOf(null)),
        Nested(setOf(Put("k", 1), Clear), Reset),
        Pay(Id("a"), Cents(5)),
        Pay(Id("a"), Cents(5), Id("b"), mapOf(Id("c") to Cents(1))),
        Others(Size.SMALL, Instant.EPOCH, "a" to 1),
        Ranged(1..3),
        Unsigned(UInt.MAX_VALUE),
        Find(Id("a")),
        FindAll(listOf(Id("a"))),
        Annotated(Id("a"), true),
        Timed(kotlin.time.Duration.parse("PT1.5S")),
        Body(1),
        Body(2).apply { note = null },
        Draw(Circle(1)),
    ).forEach {
        val result = outcome { commands.encode(it).toUtf8() }
        val command = outcome { commands.encodeExactly(it).toUtf8() }
        println("encode $result | exactly $command | decode ${outcome { commands.decode(commands.encode(it)) }}")
    }
    listOf(
        "'Put','key':'k'",
        "'Put','key':'k','count':null",
        "'Put','count':1",
        "'Put','key':'k','count':1,'tag':null",
        "'Put','key':'k','count':1,'other':1",
        "'Clear','other':1",
        "'Defaults'",
        "'Defaults','ttl':null",
        "'Defaults','owner':null",
        "'Defaults','tags':null",
        "'Elements','list':[null],'set':[null],'map':{'a':null},'any':[]",
        "'Elements'",
        "'Pay','id':'a'",
        "'Pay','id':'a','cents':null,'refund':null",
        "'Body','id':1,'note':null,'hidden':2",
    ).forEach {
        val json = Bytes.utf8("{'@type':$it}".replace('\'', '"'))
        val checked = outcome { commands.decodeAtVersion(json, 1) }
        println("stored ${json.toUtf8()} | decode ${outcome { commands.decode(json) }} | at version 1 $checked")
    }
    println("singleton ${commands.decode(commands.encode(Reset)) === Reset}")
}
