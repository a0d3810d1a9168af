package dev.multipaxos.sqlclients.shop;

import jakarta.persistence.Entity;
import jakarta.persistence.GeneratedValue;
import jakarta.persistence.Id;

/** An entity with Hibernate's default id generator, which allocates keys from a table in a separate transaction. */
@Entity
public class Coupon {
    @Id
    @GeneratedValue
    public Long id;
}
