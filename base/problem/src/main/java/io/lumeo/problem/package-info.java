/// Problems as data: stable codes, typed remedies and the message catalog.
///
/// Start with [Problem] and [Remedy].
package io.lumeo.problem;
