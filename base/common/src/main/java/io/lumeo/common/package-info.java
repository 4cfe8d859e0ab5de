/// Progress, retries, durable files, digests and identifiers.
package io.lumeo.common;
