// Saves screenshots for a visual review, if the environment variable SCREENSHOTS names a directory.

/** Captures the page at the widths of a phone and of a desktop. */
export async function shoot(page, name) {
  if (!process.env.SCREENSHOTS) return;
  const original = page.viewportSize();
  for (const size of [
    { width: 360, height: 720 },
    { width: 1440, height: 900 },
  ]) {
    await page.setViewportSize(size);
    await page.screenshot({ path: `${process.env.SCREENSHOTS}/${name}-${size.width}.png`, animations: 'disabled' });
  }
  await page.setViewportSize(original);
}
