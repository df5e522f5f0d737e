package android.text;

/** The one method of this class that Intl calls. */
public class TextUtils
{
    public static String join(CharSequence separator, Iterable<String> parts)
    {
        return String.join(separator, parts);
    }
}
