// Prints the payload that examples/android reads from the intent of a notification. Each argument is NAME=VALUE.
import android.content.Intent

fun main(arguments: Array<String>) {
    val intent = Intent()
    for (extra in arguments) intent.putExtra(extra.substringBefore('='), extra.substringAfter('='))
    for ((name, value) in intent.payload) println("$name=$value")
}
