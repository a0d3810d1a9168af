package dev.multipaxos;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.multipaxos.bytes.Bytes;
import java.io.InputStream;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Test;

class SettingsTest {

    private static final class NoOpStateMachine implements StateMachine<Bytes, Bytes> {
        @Override
        public Bytes apply(Context at, Bytes command) {
            return Bytes.EMPTY;
        }

        @Override
        public Snapshot snapshot() {
            return out -> {};
        }

        @Override
        public void restore(InputStream in) {}
    }

    @Test
    void the_defaults_are_valid() {
        assertThat(Timing.defaults().problems()).isEmpty();
        assertThat(Timing.lan().problems()).isEmpty();
        assertThat(Limits.defaults().problems()).isEmpty();
        assertThat(Membership.of("1=a:1", "2=b:2", "3=c:3").problems()).isEmpty();
        assertThat(Timing.defaults().heartbeatTicks()).isEqualTo(5);
        assertThat(Timing.defaults().electionTicks()).isEqualTo(25);
    }

    @Test
    void every_constructor_parameter_has_an_equivalent_with_method() {
        Duration millis = Duration.ofMillis(1);
        assertThat(Timing.defaults()
                        .withTick(millis)
                        .withHeartbeat(millis.multipliedBy(2))
                        .withElectionTimeout(millis.multipliedBy(3))
                        .withCallDeadline(millis.multipliedBy(4))
                        .withLease(millis.multipliedBy(5)))
                .isEqualTo(new Timing(
                        millis,
                        millis.multipliedBy(2),
                        millis.multipliedBy(3),
                        millis.multipliedBy(4),
                        millis.multipliedBy(5)));
        assertThat(Limits.defaults()
                        .withAlpha(1)
                        .withRing(2)
                        .withBatchBytes(3)
                        .withValueBytes(4)
                        .withFrameBytes(5)
                        .withPendingCalls(6)
                        .withMemoryBytes(7))
                .isEqualTo(new Limits(1, 2, 3, 4, 5, 6, 7));
        assertThat(Retention.defaults()
                        .withSnapshotEveryBytes(1)
                        .withKeepBytes(2)
                        .withTransferBytesPerSecond(3)
                        .withUnverifiedSnapshotLogBytes(48))
                .isEqualTo(new Retention(1, 2, 3, 48));
        List<Member> members = List.of(new Member(1, "a:1"), new Member(2, "b:2"));
        assertThat(Membership.of(members).withQuorums(2, 1))
                .isEqualTo(new Membership(members, 2, 1))
                .isEqualTo(Membership.of("2=b:2", "1=a:1").withQuorums(2, 1));
    }

    @Test
    void an_election_timeout_below_four_heartbeats_is_reported_with_both_values() {
        assertThat(Timing.defaults()
                        .withHeartbeat(Duration.ofMillis(100))
                        .withElectionTimeout(Duration.ofMillis(200))
                        .problems())
                .containsExactly("electionTimeout 200 ms must be at least 4 × heartbeat (100 ms)");
    }

    @Test
    void a_lease_must_be_zero_or_between_two_heartbeats_and_the_election_timeout() {
        for (long millis : new long[] {-1, 1, 99, 251}) {
            assertThat(Timing.defaults().withLease(Duration.ofMillis(millis)).problems())
                    .containsExactly(
                            "lease " + millis
                                    + " ms must be zero, or at least 2 × heartbeat (50 ms) and at most electionTimeout (250 ms)");
        }
        for (long millis : new long[] {0, 100, 250}) {
            assertThat(Timing.defaults().withLease(Duration.ofMillis(millis)).problems())
                    .isEmpty();
        }
    }

    @Test
    void even_with_maximum_clock_slew_a_leader_stops_using_its_lease_before_the_lease_expires() {
        Timing timing = Timing.defaults().withLease(Duration.ofMillis(200));
        assertThat(timing.leaseUse()).isEqualTo(Duration.ofMillis(160));
        double slowest = 0.9; // Linux slews a clock by at most 10%.
        double fastest = 1.1;
        assertThat(timing.leaseUse().toNanos() / slowest)
                .isLessThan(timing.lease().toNanos() / fastest);
    }

    @Test
    void a_value_limit_that_exceeds_the_frame_capacity_is_reported() {
        assertThat(Limits.defaults().withValueBytes(4 << 20).problems())
                .singleElement()
                .asString()
                .contains("frameBytes 4194304 must hold the largest value, 4194304 bytes");
    }

    /** The memory limit is divided into shares, one for each kind of data that a node holds. */
    @Test
    void the_memory_shares_never_exceed_the_memory_limit() {
        for (long memory : new long[] {0, 1, 64 << 20, (64 << 20) + 13, 256 << 20, 1L << 40}) {
            Limits limits = Limits.defaults().withMemoryBytes(memory);
            long shares = limits.pendingBytes()
                    + limits.arrivingBytes()
                    + limits.inFlightBytes()
                    + limits.retainedBytes()
                    // A snapshot in progress may retain a second copy of the session results.
                    + 2 * Limits.SESSION_ANSWERS_BYTES_MAX;
            assertThat(shares).isLessThanOrEqualTo(Math.max(memory, 2 * Limits.SESSION_ANSWERS_BYTES_MAX));
        }
    }

    @Test
    void a_limit_that_exceeds_its_memory_share_is_reported() {
        assertThat(Limits.defaults()
                        .withMemoryBytes((64 << 20) + 3_500_000)
                        .withFrameBytes(3 << 20)
                        .withValueBytes(2 << 20)
                        .problems())
                .containsExactly(
                        "memoryBytes 70608864 leaves 1000000 bytes for pending commands, but the"
                                + " largest value needs 2097152",
                        "memoryBytes 70608864 leaves 500000 bytes for slots in flight, but the largest"
                                + " slot needs 2101248",
                        "memoryBytes 70608864 leaves 250000 bytes for incoming frames from a client,"
                                + " but the largest frame needs 3145728");
        assertThat(Limits.defaults().withMemoryBytes(1_000).problems())
                .contains("memoryBytes 1000 must be between 67108871 and 1099511627776");
    }

    @Test
    void the_default_memory_limit_is_half_of_a_small_heap_but_at_least_enough_for_frames() {
        assertThat(memoryMibOfHeap(4_096)).isEqualTo(256);
        assertThat(memoryMibOfHeap(512)).isEqualTo(256);
        assertThat(memoryMibOfHeap(400)).isEqualTo(200);
        assertThat(memoryMibOfHeap(128)).isEqualTo(120);
        assertThat(memoryMibOfHeap(32)).isEqualTo(120);
        for (int mib : new int[] {32, 64, 128, 256, 512, 4_096}) {
            long heap = (long) mib << 20;
            assertThat(Limits.defaults().inHeap(heap).problems(heap)).isEmpty();
        }
    }

    private static long memoryMibOfHeap(long mib) {
        return Limits.defaults().inHeap(mib << 20).memoryBytes() >> 20;
    }

    @Test
    void only_the_memory_limit_depends_on_the_heap_size() {
        Limits small = Limits.defaults().inHeap(64 << 20);
        assertThat(small).isNotEqualTo(Limits.defaults());
        assertThat(small.withMemoryBytes(1)).isEqualTo(Limits.defaults().withMemoryBytes(1));
    }

    @Test
    void a_memory_limit_that_exceeds_the_heap_is_reported_with_both_values() {
        assertThat(Limits.defaults().withMemoryBytes(193L << 20).problems(256 << 20))
                .containsExactly(
                        "memoryBytes 202375168 does not fit into the heap of 268435456 bytes: set at most 201326592,"
                                + " or start Java with a larger heap (-Xmx)");
        assertThat(Limits.defaults().withMemoryBytes(192L << 20).problems(256 << 20))
                .isEmpty();
        assertThat(Limits.defaults()
                        .withMemoryBytes(Runtime.getRuntime().maxMemory())
                        .problems())
                .singleElement()
                .asString()
                .contains("does not fit into the heap");
    }

    @Test
    void a_larger_frame_limit_raises_the_default_memory_limit_in_a_small_heap() {
        Limits small = Limits.defaults().inHeap(128 << 20);
        assertThat(small.withFrameBytes(8 << 20, 128 << 20).problems(512 << 20)).isEmpty();
        assertThat(small.withMemoryBytes(130 << 20)
                        .withFrameBytes(8 << 20, 128 << 20)
                        .memoryBytes())
                .as("an explicit memory limit is kept")
                .isEqualTo(130 << 20);
    }

    @Test
    void allowing_more_slots_in_flight_also_enlarges_the_slot_buffer() {
        assertThat(Limits.defaults().withAlpha(4_096).ring()).isEqualTo(8_192);
        assertThat(Limits.defaults().withAlpha(4_096).withRing(4_096).problems())
                .containsExactly("ring 4096 must be at least 2 × alpha (8192)");
    }

    @Test
    void a_membership_sorts_its_members_and_reports_all_problems() {
        Membership founders = Membership.of("3=c:3", "1=a:1", "1=b:2", "0=a:1").withQuorums(2, 2);
        assertThat(founders.members()).extracting(Member::id).containsExactly(0, 1, 1, 3);
        assertThat(founders.problems())
                .containsExactly(
                        "member 0=a:1: node ids must be positive",
                        "address a:1 is assigned to two members, possibly with different spellings:"
                                + " each member needs its own address",
                        "node id 1 is assigned to two members",
                        "quorums of 2 members (phase 1) and 2 members (phase 2) out of 4 do not always"
                                + " intersect: the two sizes must add up to more than 4");
    }

    @Test
    void quorums_count_zones_and_zone_names_are_case_insensitive() {
        Membership six = Membership.of("1=a:1", "2=b:2", "3=c:3", "4=d:4", "5=e:5", "6=f:6");
        Membership zones = six.withZones("East=1, 2", " west =3,4", "north=5,6");
        assertThat(zones.problems()).isEmpty();
        assertThat(zones.zones()).containsExactly("east", "north", "west");
        assertThat(zones)
                .isEqualTo(six.withZones("EAST=2", "north=6,5", "west=4,3", " east=1"))
                .isNotEqualTo(six);
        assertThat(zones.members().get(2)).isEqualTo(new Member(3, "c:3", "WEST "));
        assertThat(zones.withZones()).isEqualTo(six);
        assertThat(zones.withQuorums(1, 3).problems()).isEmpty();
        assertThat(zones.withQuorums(4, 4).problems())
                .containsExactly(
                        "quorums of 4 (phase 1) and 4 (phase 2) must each be between 1 and the number of zones, 3");
        assertThat(zones.withQuorums(1, 2).problems())
                .containsExactly("quorums of 1 zones (phase 1) and 2 zones (phase 2) out of 3 do not always"
                        + " intersect: the two sizes must add up to more than 3");
    }

    @Test
    void all_problems_with_zones_are_reported() {
        Membership three = Membership.of("1=a:1", "2=b:2", "3=c:3");
        assertThat(three.withZones("east=1,2").problems())
                .containsExactly(
                        "member 3=c:3 has no zone, but other members do: assign a zone to every member or to none",
                        "all members are in zone east: use three or more zones that fail"
                                + " independently, or no zones");
        assertThat(three.withZones("us east=1", "b=2", "c=3").problems())
                .containsExactly("zone 'us east' must be a short name: at most 63 letters from a to z, digits, '.', '-'"
                        + " and '_'");
        assertThatThrownBy(() -> three.withZones("east", "=1", "b=2;3", "c=1,4", "d=1"))
                .isInstanceOfSatisfying(
                        PaxosException.InvalidConfiguration.class,
                        wrong -> assertThat(wrong.problems())
                                .containsExactly(
                                        "zone 'east' must look like name=1,2,3, with the ids of its members",
                                        "zone '=1' must look like name=1,2,3, with the ids of its members",
                                        "zone 'b=2;3' must look like name=1,2,3, with the ids of its members",
                                        "zone 'c=1,4' lists node 4, which is not among the members [1=a:1, 2=b:2,"
                                                + " 3=c:3]",
                                        "node 1 is listed twice in the zones"));
        assertThat(Membership.of(List.of(new Member(1, "a:1", "east"))).problems())
                .as("a cluster that starts with one member may expand into other zones")
                .isEmpty();
    }

    @Test
    void an_invalid_member_address_is_reported_with_a_suggested_fix() {
        assertThat(Membership.of(
                                "1=http://a:1",
                                "2=b:2/paxos",
                                "3=c",
                                "4=d:0",
                                "5=e:5,f:6",
                                "6=::1:7",
                                "7=[::1]:8",
                                "8= G :9",
                                "9=LOCALHOST:8")
                        .problems())
                .containsExactly(
                        "member 1=http://a:1: address 'http://a:1' must look like host:port: leave out http://",
                        "member 2=b:2/paxos: address 'b:2/paxos' must look like host:port: leave out /paxos",
                        "member 3=c: address 'c' must look like host:port",
                        "member 4=d:0: address 'd:0' has port 0, which cannot be connected to: specify"
                                + " the port at which the other members reach this member. To listen on any free"
                                + " port, pass port 0 to bind(…)",
                        "member 5=e:5,f:6: address 'e:5,f:6' must be one host:port, without spaces:"
                                + " each member has its own address",
                        "member 6=::1:7: address '::1:7' has an IPv6 address without brackets: write [::1]:7",
                        "member 8=G :9: address 'G :9' must be one host:port, without spaces: each"
                                + " member has its own address",
                        "address LOCALHOST:8 is assigned to two members, possibly with different"
                                + " spellings: each member needs its own address");
    }

    @Test
    void an_invisible_character_in_an_address_is_reported() {
        assertThat(Membership.of("1=\uFEFFa:1", "2=b\u00A0:2", "3=c\u200B:3", "4=d\u0000:4", "5=münchen:5")
                        .problems())
                .containsExactly(
                        "member 1=\uFEFFa:1: address '\uFEFFa:1' contains an invisible character,"
                                + " U+FEFF, the byte-order mark of a file: leave it out",
                        "member 2=b\u00A0:2: address 'b\u00A0:2' contains an invisible character,"
                                + " U+00A0: leave it out",
                        "member 3=c\u200B:3: address 'c\u200B:3' contains an invisible character,"
                                + " U+200B: leave it out",
                        "member 4=d\u0000:4: address 'd\u0000:4' contains an invisible character,"
                                + " U+0000: leave it out");
        assertThatThrownBy(() -> Membership.of("\uFEFF1=a:1", "2=b:2"))
                .hasMessage("member '\uFEFF1=a:1' contains an invisible character, U+FEFF, the byte-order"
                        + " mark of a file: leave it out");
    }

    @Test
    void all_unparsable_members_are_reported() {
        assertThatThrownBy(() -> Membership.of("one=a:1", "2=b:2", "a:3"))
                .isInstanceOf(PaxosException.InvalidConfiguration.class)
                .hasMessage("member 'one=a:1' must look like 1=host:port; member 'a:3' must look like 1=host:port");
    }

    @Test
    void start_reports_all_configuration_problems_together() {
        assertThatThrownBy(() -> PaxosNode.builder(new NoOpStateMachine(), Codec.bytes(), Codec.bytes())
                        .member(4, Membership.of("1=a:1", "2=b", "3=c:3"))
                        .bind("nowhere")
                        .group(0)
                        .timing(Timing.defaults().withElectionTimeout(Duration.ofMillis(60)))
                        .limits(Limits.defaults().withAlpha(0))
                        .start())
                .isInstanceOfSatisfying(
                        PaxosException.InvalidConfiguration.class,
                        invalid -> assertThat(invalid.problems())
                                .containsExactly(
                                        "member 2=b: address 'b' must look like host:port",
                                        "node 4 is not among the members [1=a:1, 2=b, 3=c:3]",
                                        "storage(…) is missing: configure the node with a FileStorage",
                                        "transport(…) is missing: configure the node with a NettyTransport",
                                        "group 0 must be positive",
                                        "bind: address 'nowhere' must look like host:port",
                                        "electionTimeout 60 ms must be at least 4 × heartbeat (50 ms)",
                                        "alpha 0 must be between 1 and 65536"));
    }
}
