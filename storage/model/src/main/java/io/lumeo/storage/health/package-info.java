/// Health checks and the remedies that they suggest.
///
/// Start with [RemedyAdvisor].
package io.lumeo.storage.health;
