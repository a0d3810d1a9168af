databaseChangeLog:
  - changeSet:
      id: create-tables
      author: test
      changes:
        - createTable:
            tableName: part
            columns:
              - column: {name: id, type: integer, autoIncrement: true, constraints: {primaryKey: true}}
              - column: {name: label, type: varchar(50)}
              - column: {name: stock, type: integer}
        - createIndex:
            tableName: part
            indexName: part_label
            columns:
              - column: {name: label}
        - createTable:
            tableName: delivery
            columns:
              - column:
                  name: part
                  type: integer
                  constraints: {foreignKeyName: delivery_part, references: part(id), deleteCascade: true}
  - changeSet:
      id: add-rows
      author: test
      changes:
        - insert:
            tableName: part
            columns:
              - column: {name: label, value: bolt}
              - column: {name: stock, valueNumeric: 7}
        - insert:
            tableName: part
            columns:
              - column: {name: label, value: nut}
        - insert:
            tableName: delivery
            columns:
              - column: {name: part, valueNumeric: 2}
  - changeSet:
      id: tag
      author: test
      changes:
        - tagDatabase: {tag: first-release}
  - changeSet:
      id: rename-column
      author: test
      preConditions:
        - columnExists: {tableName: part, columnName: label}
      changes:
        - renameColumn: {tableName: part, oldColumnName: label, newColumnName: name}
  # Liquibase rebuilds the table from its metadata, both for this change and for its rollback.
  - changeSet:
      id: add-column
      author: test
      changes:
        - addColumn:
            tableName: part
            columns:
              - column: {name: price, type: integer, valueNumeric: 5}
