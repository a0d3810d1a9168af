package dev.multipaxos.sqlclients;

import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.transaction.annotation.Transactional;

/** A service that reads balances and writes new ones, with neither locking hints nor retries. */
class Bank {
    private final JdbcTemplate jdbc;

    Bank(JdbcTemplate jdbc) {
        this.jdbc = jdbc;
    }

    @Transactional
    public void transfer(int operation, int source, int target, int amount) {
        jdbc.update("UPDATE account SET balance = ? WHERE id = ?", balance(source) - amount, source);
        jdbc.update("UPDATE account SET balance = ? WHERE id = ?", balance(target) + amount, target);
        jdbc.update("INSERT INTO transfer VALUES (?, ?, ?)", operation, source, amount);
    }

    @Transactional(readOnly = true)
    public int total() {
        return balance(1) + balance(2);
    }

    public int balance(int account) {
        return jdbc.queryForObject("SELECT balance FROM account WHERE id = ?", Integer.class, account);
    }
}
