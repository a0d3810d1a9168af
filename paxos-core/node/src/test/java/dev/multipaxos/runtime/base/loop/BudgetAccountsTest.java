package dev.multipaxos.runtime.base.loop;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

class BudgetAccountsTest {
    private final RequestBudget budget = new RequestBudget(800, 8_000);

    @Test
    void a_node_that_fills_its_budget_leaves_room_for_a_client_and_for_the_reserve() {
        assertThat(budget.enter(800, 8_000)).isTrue();
        assertThat(budget.enter(1, 0)).isFalse();

        RequestBudget.Account client = budget.newAccount();
        assertThat(client.enter(50, 500, false)).isTrue();
        assertThat(client.enter(1, 0, false)).isFalse();
        assertThat(client.enter(0, 1, false)).isFalse();
        assertThat(budget.enter(64, 64 << 10, true)).isTrue();
        assertThat(budget.enterReserved(0)).isFalse();
    }

    @Test
    void many_greedy_clients_leave_room_for_a_modest_caller_within_the_margin() {
        List<RequestBudget.Account> greedy =
                Stream.generate(budget::newAccount).limit(20).toList();
        for (int round = 0; round < 100; round++) {
            greedy.forEach(client -> client.enter(1, 10, false));
        }

        assertThat(budget.enter(10, 100)).isTrue();
        assertThat(budget.newAccount().enter(10, 100, false)).isTrue();
        assertThat(budget.count()).isBetween(800, 900);
        assertThat(budget.bytes()).isBetween(8_000L, 9_000L);
    }

    @Test
    void a_closed_group_returns_what_its_clients_held() {
        GroupBudget group = new GroupBudget(budget, "orders", 800, 8_000);
        RequestBudget.Account client = group.newAccount();
        assertThat(client.enter(790, 100, false)).isTrue();

        group.close();
        client.leave(90, 10);

        assertThat(budget.enter(800, 8_000)).isTrue();
        assertThat(budget.enter(1, 0)).isFalse();
    }
}
