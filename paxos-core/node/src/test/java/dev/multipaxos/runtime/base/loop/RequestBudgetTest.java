package dev.multipaxos.runtime.base.loop;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

class RequestBudgetTest {
    @Test
    void the_budget_is_full_at_either_limit_and_a_rejected_request_uses_none_of_it() {
        RequestBudget requestBudget = new RequestBudget(3, 100);
        assertThat(requestBudget.enter(2, 60)).isTrue();
        assertThat(requestBudget.enter(2, 1)).isFalse();
        assertThat(requestBudget.enter(1, 41)).isFalse();
        assertThat(requestBudget.enter(1, 40)).isTrue();
        assertThat(requestBudget.count()).isEqualTo(3);
        assertThat(requestBudget.bytes()).isEqualTo(100);
    }

    @Test
    void a_full_budget_of_a_host_keeps_a_bounded_reserve() {
        RequestBudget host = new RequestBudget(1, 100);
        RequestBudget group = new GroupBudget(host, "g", 1, 100);
        assertThat(group.enter(1, 100)).isTrue();
        assertThat(group.enter(1, 0)).isFalse();
        assertThat(host.rejected()).isEqualTo(1);

        for (int i = 0; i < 64; i++) {
            assertThat(group.enterReserved(29)).isTrue();
        }
        assertThat(group.enterReserved(29)).isFalse();
    }
}
