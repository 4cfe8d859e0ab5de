/// Health checks and the remedies that they suggest.
package io.lumeo.storage.health;
