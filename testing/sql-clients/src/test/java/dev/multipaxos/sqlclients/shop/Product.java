package dev.multipaxos.sqlclients.shop;

import jakarta.persistence.Column;
import jakarta.persistence.Entity;
import jakarta.persistence.GeneratedValue;
import jakarta.persistence.GenerationType;
import jakarta.persistence.Id;
import jakarta.persistence.Version;

/** An entity with an identity key and a version. */
@Entity
public class Product {
    @Id
    @GeneratedValue(strategy = GenerationType.IDENTITY)
    @Column(columnDefinition = "integer")
    public Long id;

    @Version
    public int version;

    @Column(nullable = false, unique = true)
    public String name;

    public int sold;

    protected Product() {}

    public Product(String name) {
        this.name = name;
    }
}
