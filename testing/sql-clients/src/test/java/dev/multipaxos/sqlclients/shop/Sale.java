package dev.multipaxos.sqlclients.shop;

import jakarta.persistence.Entity;
import jakarta.persistence.GeneratedValue;
import jakarta.persistence.Id;
import jakarta.persistence.ManyToOne;
import java.math.BigDecimal;
import java.time.Instant;
import java.time.LocalDate;
import java.time.LocalDateTime;
import java.util.UUID;

/** An entity whose key Hibernate generates without the database, so that its inserts can be batched. */
@Entity
public class Sale {
    @Id
    @GeneratedValue
    public UUID id;

    @ManyToOne(optional = false)
    public Product product;

    public int operation;
    public boolean paid;
    public BigDecimal price;
    public Instant soldAt;
    public LocalDate dueOn;
    public LocalDateTime pickUpAt;
    public byte[] receipt;

    protected Sale() {}

    public Sale(Product product, int operation) {
        this.product = product;
        this.operation = operation;
    }
}
