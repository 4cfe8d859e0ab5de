/// A server's users, their sessions and API tokens.
///
/// Start with [AccountService].
package io.lumeo.accounts;
