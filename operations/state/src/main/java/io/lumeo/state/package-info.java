/// The state database in SQLite or PostgreSQL: ownership, transactions and schema migrations.
///
/// Start with [StateDatabase].
package io.lumeo.state;
