package dev.multipaxos.testkit.sim;

import static org.assertj.core.api.Assertions.assertThat;

import dev.multipaxos.testkit.sim.AutomaticCluster.Kind;
import java.time.Duration;
import java.util.List;
import java.util.Set;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Tests when nodes with {@code cluster(…)} and {@code zone(…)} count zones. Each letter is the zone of one node. */
class ZonesAtBootstrapTest {
    private static List<AutomaticProcess> bootstrap(AutomaticCluster cluster, String zones) {
        List<AutomaticProcess> all = IntStream.range(0, zones.length())
                .mapToObj(i -> cluster.start(cluster.machine(i, false).inZone(zones.substring(i, i + 1))))
                .toList();
        cluster.awaitWhole(all);
        return all;
    }

    @ParameterizedTest
    @CsvSource({
        "a,false",
        "aaa,false",
        "aab,false",
        "abc,false",
        "aabbc,false",
        "aaabb,false",
        "aabc,true",
        "aaabc,true"
    })
    void zones_count_only_if_there_are_three_and_one_holds_half_of_the_members(String zones, boolean areCounted) {
        AutomaticCluster cluster = new AutomaticCluster(Kind.NODES, zones.length(), Duration.ZERO, 1);

        AutomaticProcess first = bootstrap(cluster, zones).get(0);

        assertThat(first.status().membership().zones()).hasSize(areCounted ? zones.length() : 0);
        assertThat(first.health().problems()).isEmpty();
    }

    @Test
    void health_warns_while_counting_zones_makes_a_member_essential() {
        AutomaticCluster cluster = new AutomaticCluster(Kind.NODES, 3, Duration.ZERO, 1);
        AutomaticProcess first = bootstrap(cluster, "aab").get(0);

        cluster.await(first.changes().withZones(true).change(Set.of(), Set.of()).future());
        assertThat(first.health().toString())
                .startsWith("ready; quorums count 2 zones")
                .contains("members zones off");

        cluster.await(
                first.changes().withZones(false).change(Set.of(), Set.of()).future());
        assertThat(first.health().problems()).isEmpty();
    }
}
